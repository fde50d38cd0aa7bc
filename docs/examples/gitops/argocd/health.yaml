# Health checks of the CRDs of spokedns. Add these entries to configs.cm in the values of Argo CD's chart, or run:
#
#     kubectl --namespace argocd patch configmap argocd-cm --patch-file health.yaml
data:
  resource.customizations.health.dns.spokedns.io_DNSZone: &check |
    -- These reasons are usual while the objects and servers of one sync start. Degraded would fail that sync.
    -- Progressing must end by itself, because Argo CD applies no later commit while a sync waits.
    local waiting = {
      NoServers = true, NoPrimary = true, NotServing = true, ZoneNotFound = true, ZoneNotReady = true, NotAnswered = true,
      ServerUnreachable = true, Unreachable = true, ControlUnreachable = true, SecretNotFound = true,
      Progressing = true, Removing = true,
    }
    -- A cluster refuses a new zone until the central DNS has loaded it. Its fourth attempt begins after three and a half minutes.
    local retried, exhausted = false, false
    for _, cluster in ipairs((obj.status or {}).clusters or {}) do
      local refusals = (cluster.unwritten or {}).failures or 0
      retried = retried or refusals > 0 and cluster.state == "Refused"
      exhausted = exhausted or refusals >= 4 or cluster.state == "Unresolved"
    end
    waiting.Failures = retried and not exhausted
    local current = {}
    for _, condition in ipairs((obj.status or {}).conditions or {}) do
      if condition.observedGeneration == obj.metadata.generation then
        current[condition.type] = condition
      end
    end
    local ready, stalled, degraded = current.Ready, current.Stalled, current.Degraded
    if stalled and stalled.status == "True" then
      return {status = "Degraded", message = stalled.message}
    elseif current.Accepted and current.Accepted.status == "False" then
      return {status = "Degraded", message = current.Accepted.message}
    elseif not ready then
      return {status = "Progressing", message = "Waiting for the controller"}
    elseif ready.status == "True" and degraded and degraded.status == "True" then
      return {status = "Degraded", message = degraded.message}
    elseif ready.status == "True" then
      return {status = "Healthy", message = ready.message}
    elseif waiting[ready.reason] then
      return {status = "Progressing", message = ready.message}
    end
    return {status = "Degraded", message = ready.message}
  resource.customizations.health.dns.spokedns.io_DNSRecord: *check
  resource.customizations.health.dns.spokedns.io_DNSServer: *check
  resource.customizations.health.dns.spokedns.io_DNSForwarding: *check
