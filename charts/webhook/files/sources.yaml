# The kinds and resources of each source. "make generate" writes this file from internal/source.
ambassador-host:
  forExternalDNS:
  - ingresses.getambassador.io
  forWebhook:
  - services
  kinds:
  - host
  resources:
  - hosts.getambassador.io
  support: optional
contour-httpproxy:
  kinds:
  - httpproxy
  resources:
  - httpproxies.projectcontour.io
  support: optional
crd:
  kinds:
  - crd
  resources:
  - dnsendpoints.externaldns.k8s.io
  support: required
f5-transportserver:
  kinds:
  - f5-transportserver
  resources:
  - transportservers.cis.f5.com
  support: unread
f5-virtualserver:
  kinds:
  - f5-virtualserver
  resources:
  - virtualservers.cis.f5.com
  support: unread
gateway-grpcroute:
  forWebhook:
  - listenersets.gateway.networking.k8s.io
  - xlistenersets.gateway.networking.x-k8s.io
  kinds:
  - grpcroute
  resources:
  - grpcroutes.gateway.networking.k8s.io
  - gateways.gateway.networking.k8s.io
  - namespaces
  support: required
gateway-httproute:
  forWebhook:
  - listenersets.gateway.networking.k8s.io
  - xlistenersets.gateway.networking.x-k8s.io
  kinds:
  - httproute
  resources:
  - httproutes.gateway.networking.k8s.io
  - gateways.gateway.networking.k8s.io
  - namespaces
  support: required
gateway-tcproute:
  forWebhook:
  - listenersets.gateway.networking.k8s.io
  - xlistenersets.gateway.networking.x-k8s.io
  kinds:
  - tcproute
  resources:
  - tcproutes.gateway.networking.k8s.io
  - gateways.gateway.networking.k8s.io
  - namespaces
  support: required
gateway-tlsroute:
  forWebhook:
  - listenersets.gateway.networking.k8s.io
  - xlistenersets.gateway.networking.x-k8s.io
  kinds:
  - tlsroute
  resources:
  - tlsroutes.gateway.networking.k8s.io
  - gateways.gateway.networking.k8s.io
  - namespaces
  support: required
gateway-udproute:
  forWebhook:
  - listenersets.gateway.networking.k8s.io
  - xlistenersets.gateway.networking.x-k8s.io
  kinds:
  - udproute
  resources:
  - udproutes.gateway.networking.k8s.io
  - gateways.gateway.networking.k8s.io
  - namespaces
  support: required
gloo-proxy:
  kinds:
  - proxy
  resources:
  - services
  - ingresses.networking.k8s.io
  - proxies.gloo.solo.io
  - virtualservices.gloo.solo.io
  - gateways.gloo.solo.io
  - proxies.gateway.solo.io
  - virtualservices.gateway.solo.io
  - gateways.gateway.solo.io
  support: unread
ingress:
  forWebhook:
  - ingressclasses.networking.k8s.io
  kinds:
  - ingress
  resources:
  - ingresses.networking.k8s.io
  support: required
istio-gateway:
  forWebhook:
  - ingressclasses.networking.k8s.io
  kinds:
  - gateway
  resources:
  - gateways.networking.istio.io
  - services
  - ingresses.networking.k8s.io
  support: required
istio-virtualservice:
  forWebhook:
  - ingressclasses.networking.k8s.io
  kinds:
  - virtualservice
  resources:
  - virtualservices.networking.istio.io
  - gateways.networking.istio.io
  - services
  - ingresses.networking.k8s.io
  support: required
kong-tcpingress:
  kinds:
  - tcpingress
  resources:
  - tcpingresses.configuration.konghq.com
  support: optional
node:
  kinds:
  - node
  resources:
  - nodes
  support: unread
openshift-route:
  kinds:
  - route
  resources:
  - routes.route.openshift.io
  support: optional
pod:
  kinds:
  - pod
  resources:
  - pods
  - nodes
  support: unread
service:
  kinds:
  - service
  resources:
  - services
  support: required
skipper-routegroup:
  kinds:
  - routegroup
  resources:
  - routegroups.zalando.org
  support: optional
traefik-proxy:
  kinds:
  - ingressroute
  - ingressroutetcp
  - ingressrouteudp
  resources:
  - ingressroutes.traefik.io
  - ingressroutetcps.traefik.io
  - ingressrouteudps.traefik.io
  support: required
