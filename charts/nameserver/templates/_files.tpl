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
{{- if .Values.dnsServers.enabled }}
{{- $name := include "nameserver.fullname" . }}
{{- $other := printf "%s-%d.%s-servers.%s.svc.%s" $name (ternary 1 0 (eq .Values.primary "First")) $name .Release.Namespace .Values.clusterDomain }}
# On a new volume, a key without its zone means that zonecontroller has rejected the key, if another server has the zone. Clients must
# then ask that one. Otherwise, the key is the leftover of a deleted zone. A volume is new until it has passed for half a minute.
signed: |
  cd /var/cache/bind || exit 1
  [ -e probe.old ] && exit
  [ -e probe.new ] || for key in K*.key; do
    if [ -e "$key" ] && [ "$key" -ot /run/named ]; then true >probe.old; exit 0; fi
  done
  for key in K*.key; do
    zone=${key#K}; zone=${zone%%.+*}
    case $zone in *[%*]*) continue ;; esac # there is no key, or its name is escaped
    for file in spokedns."$zone".*.db; do [ -e "$file" ] && continue 2; done
    [ -e "probe.$key" ] && continue
    rndc -c /etc/nameserver/config/rndc.conf zonestatus "$zone" >/dev/null 2>&1 && continue
    true >probe.new
    # rndc would wait for a dead node longer than the probe may take.
    case $(rndc -k /etc/nameserver/control/key -s {{ $other }} -p 9953 zonestatus "$zone" 2>&1 & sleep 2; kill $! 2>/dev/null; wait) in
      *"serial: "*) echo "$zone has new DNSSEC keys, and is not served: see its DNSZone"; exit 1 ;;
      *"no matching zone"*) true >"probe.$key" ;;
    esac
    exit 0
  done
  echo >>probe.new || exit 0 # a server with a full volume still answers
  times=0; while read -r _; do times=$((times+1)); done <probe.new
  [ $times -le 15 ] || true >probe.old
  exit 0
{{- end }}
# Ready is who answers and has zones. On a new volume they come within seconds where there are any: after half a minute there are none.
ready: |
  rndc -c /etc/nameserver/config/rndc.conf status >/dev/null || exit 1
  {{- if .Values.dnsServers.enabled }}
  sh /etc/nameserver/config/signed || exit 1
  for zone in /var/cache/bind/spokedns.*.db; do [ -e "$zone" ] && exit; done
  echo >>/run/named/asked
  times=0; while read -r _; do times=$((times+1)); done </run/named/asked
  [ $times -gt 15 ] || { echo "no zones yet"; exit 1; }
  {{- end }}
{{- end }}
