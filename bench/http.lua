-- For wrk with one thread: `-- produce N` sends N tasks a request, `-- work END` claims and ends. Ends with one line of JSON.
local thread
empty = 0 -- claims that found no task

function setup(made) thread = made end

function init(arguments)
  if arguments[1] == "produce" then
    local task = '{"payload":"' .. string.rep("x", 256) .. '"}'
    local count = tonumber(arguments[2])
    wrk.method = "POST"
    wrk.body = count == 1 and task or "[" .. string.rep(task, count, ",") .. "]"
  elseif arguments[1] == "work" then
    local claim, held = wrk.format("POST"), {}
    local before, behind = wrk.format("POST", "URL/" .. arguments[2]):match("(.*)URL(.*)")
    request = function() return table.remove(held) or claim end
    response = function(_, _, body)
      local url = body:match('"url":"([^"]+)')
      if url then held[#held + 1] = before .. url .. behind end
      if body:find('"claims":[]', 1, true) then empty = empty + 1 end
    end
  end
end

function done(summary, latency)
  local errors = summary.errors
  print(string.format('{"requests":%d,"seconds":%f,"p50":%f,"p99":%f,"failed":%d}', summary.requests, summary.duration / 1e6,
    latency:percentile(50) / 1e3, latency:percentile(99) / 1e3,
    errors.connect + errors.read + errors.write + errors.status + errors.timeout + thread:get("empty")))
end
