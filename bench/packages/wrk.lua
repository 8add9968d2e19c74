-- For wrk. `-- produce` sends numbered lists and `-- work` completes and claims in lists; both need a thread for each connection.
-- `-- newcomers` sends each task as a new producer. Ends with the number of requests that failed.
local WINDOW = 64
local TASK = '{"payload":"' .. string.rep("x", 256) .. '"}'
local threads = {}
refused = 0 -- answers with an error for one of their items

function setup(thread)
  threads[#threads + 1] = thread
  thread:set("number", #threads)
end

local function send(producer, seq, body)
  return wrk.format("POST", string.format("/api/v1/tasks?queue=q&producer=%032x&seq=%d&resolvedBelow=%d", producer, seq, seq), nil, body)
end

function init(arguments)
  local go_on = function() end
  if arguments[1] == "produce" then
    local list, seq = "[" .. string.rep(TASK, WINDOW, ",") .. "]", 1
    request = function() return send(number, seq, list) end
    go_on = function() seq = seq + WINDOW end
  elseif arguments[1] == "work" then
    local claim, completions = string.format('{"queues":["q"],"worker":"w%d","max":%d,"wait":0.02}', number, WINDOW), {}
    request = function()
      if #completions == 0 then return wrk.format("POST", "/api/v1/claims", nil, claim) end
      return wrk.format("POST", "/api/v1/operations", nil, '{"operations":[' .. table.concat(completions, ",") .. '],"claim":' .. claim .. "}")
    end
    go_on = function(body)
      completions = {}
      local at = body:find('"taskId"', 1, true)
      while at do
        completions[#completions + 1] = '{"op":"complete",' .. body:match('^"taskId":"%d+","token":"%d+"', at) .. "}"
        at = body:find('"taskId"', at + #TASK, true)
      end
    end
  else
    local producer = 0
    request = function()
      producer = producer + 1
      return send(producer, 1, TASK)
    end
  end
  response = function(status, _, body)
    if status == 200 and body:find("retryable", 1, true) then refused = refused + 1 end
    go_on(body)
  end
end

function done(summary)
  local errors = summary.errors
  local failed = errors.connect + errors.read + errors.write + errors.status + errors.timeout
  for _, thread in ipairs(threads) do failed = failed + thread:get("refused") end
  print(failed)
end
