-- Replaces "/7" in the path by 64 different IDs, so that no side can reuse the previous URL.
local requests, i = {}, 0

function init()
    for id = 1, 64 do requests[id] = wrk.format(nil, (wrk.path:gsub("/7", "/" .. id))) end
end

function request()
    i = i % 64 + 1
    return requests[i]
end
