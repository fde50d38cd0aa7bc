{{- define "nameserver.files" -}}
named.conf: |
  include "/etc/nameserver/tsig/key";
  {{- if .Values.tsig.moreSecret }}
  include "/etc/nameserver/more/key";
  {{- end }}
  include "/etc/nameserver/control/control.conf";
  # For the probes, which go on while the key above is changed. It reads, and only in the pod.
  key "probe" { algorithm hmac-sha256; secret "d2hvZXZlciBpcyBpbiB0aGUgcG9kIG1heSBhc2sgaXQ="; };
  controls { inet 127.0.0.1 port 9954 allow { 127.0.0.1; } keys { "probe"; } read-only yes; };
  options {
      directory "/var/cache/bind";                # on the volume: zones, their journals, and which there are
      pid-file none; session-keyfile none;
      listen-on port 5353 { any; };
      listen-on-v6 port 5353 { any; };
      allow-new-zones yes;                        # zones come by the control channel
      recursion no;
      dnssec-validation no;
      empty-zones-enable no;
      allow-transfer { none; };                   # a zone says for itself who may transfer it
      check-integrity no;                         # an MX may come before the address it points to
      serial-query-rate 1000; transfers-in 100; transfers-per-ns 100;   # else 20 new zones a second
      {{- with .Values.options }}
      {{- trim . | nindent 6 }}
      {{- end }}
  };
  {{- range $zone, $primaries := .Values.secondaryZones }}
  zone {{ $zone | quote }} {
      type secondary; file {{ printf "%s.db" $zone | replace "/" "%2F" | quote }};
      primaries { {{ join "; " $primaries }}; };
      max-refresh-time 60;                        # a notification reaches one of the servers
  };
  {{- end }}
  {{- with .Values.statements }}
  {{- trim . | nindent 2 }}
  {{- end }}
rndc.conf: |
  key "probe" { algorithm hmac-sha256; secret "d2hvZXZlciBpcyBpbiB0aGUgcG9kIG1heSBhc2sgaXQ="; };
  options { default-server 127.0.0.1; default-port 9954; default-key "probe"; };
# BIND 9.20 takes questions while it still loads zones, and fails those about them.
loaded: |
  case $(rndc -c /etc/nameserver/config/rndc.conf status) in ""|*"reconfig in progress"*) exit 1 ;; esac
# Ready is who answers and has zones. On a new volume they come within seconds where there are any: after half a minute there are none.
ready: |
  rndc -c /etc/nameserver/config/rndc.conf status >/dev/null || exit 1
  {{- if .Values.dnsServers.enabled }}
  for zone in /var/cache/bind/spokedns.*.db; do [ -e "$zone" ] && exit; done
  echo >>/run/named/asked
  times=0; while read -r _; do times=$((times+1)); done </run/named/asked
  [ $times -gt 15 ] || { echo "no zones yet"; exit 1; }
  {{- end }}
{{- end }}
