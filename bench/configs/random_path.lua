-- For wrk: appends a random number to the path of each request.
request = function()
    return wrk.format(nil, wrk.path .. math.random(1000000))
end
