-- The requests of figures_registry.py, for wrk with one thread. Its arguments are one of:
--   lookup ID...         reads these schemas in turn
--   register PATH BODY   posts new schemas; a rising number replaces each @ in both
local count = 0

function init(args)
  if args[1] == "lookup" then
    local requests = {}
    for i = 2, #args do
      requests[i - 1] = wrk.format("GET", wrk.path .. args[i])
    end
    next_request = function() return requests[count % #requests + 1] end
  else
    local headers = {["Content-Type"] = "application/vnd.schemaregistry.v1+json"}
    next_request = function() return wrk.format("POST", wrk.path .. args[2]:gsub("@", count), headers, (args[3]:gsub("@", count))) end
  end
end

function request()
  count = count + 1
  return next_request()
end

function done(summary)
  local errors = summary.errors
  print(string.format('{"requests": %d, "seconds": %f, "errors": %d}', summary.requests, summary.duration / 1e6,
                      errors.connect + errors.read + errors.write + errors.status + errors.timeout))
end
