# Replaces k8s_gateway in one cluster, without a change to any object. Set your zone in zones and in fqdnTemplate.
global: {spokednsRegistry: registry.example.org/spokedns}
webhook:
  zones: [example.org]
  backend: {coredns: {}} # for fallthrough: {coredns: {forward: [9.9.9.9]}}
  externalDNS:
    # With any prefix of its own, the release ignores the annotations for your public external-dns, such as target and controller.
    annotationPrefix: lan.example.org/
    labelFilter: k8s-gateway.dns/ignore!=true
    serviceTypes: [LoadBalancer, ClusterIP] # ClusterIP is only for headless Services with resolve-endpoints
    extraArgs: [--combine-fqdn-annotation]
    # A Service has the names in one of two annotations, or else NAME.NAMESPACE. The last line appends the zone to names that lack it.
    fqdnTemplate: >-
      {{$zone := "example.org"}} {{$names := ""}} {{$type := printf "%T" .}}
      {{if eq $type "*v1.Ingress"}} {{range .Spec.Rules}} {{with .Host}} {{$names = print $names . ","}} {{end}} {{end}}
      {{else if eq $type "*v1.Service"}}
      {{if or (eq .Spec.Type "LoadBalancer") (eq (index .Annotations "k8s-gateway.dns/resolve-endpoints") "true")}}
      {{$annotated := or (index .Annotations "coredns.io/hostname") (index .Annotations "external-dns.alpha.kubernetes.io/hostname")}}
      {{$names = print (or $annotated (print .Name "." .Namespace)) "," | toLower}}
      {{$names = $names | replace " " "" | replace "\n" "" | replace ".," "," | replace ",," ","}}
      {{end}} {{end}}
      {{$names | replace "," (print "." $zone ",") | replace (print $zone "." $zone ",") (print $zone ",")}}
