-- Sends the requests of a file in turn: wrk -H "X-Requests: FILE". A line has a path and headers, separated by tabs.
local requests = {}
local at = 0

function init()
    for line in io.lines(wrk.headers["X-Requests"]) do
        local path, header = line:match("^([^\t]+)\t?(.*)$")
        local fields = header ~= "" and header:gsub("\t", "\r\n") .. "\r\n" or ""
        requests[#requests + 1] = "GET " .. path .. " HTTP/1.1\r\nHost: bench.test\r\n" .. fields .. "\r\n"
    end
end

function request()
    at = at % #requests + 1
    return requests[at]
end
