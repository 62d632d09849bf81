# shellcheck shell=bash disable=SC2154
# Sourced by the tests here: what a user does with DGate, however it came. "log" is the file that the server writes.
proxy=http://127.0.0.1:8080
admin=http://127.0.0.1:9080

fail() { echo "FAILED: $*" >&2; tail -n 20 "$log" >&2 || true; exit 1; }
step() { echo "== $*"; }

# until_true SECONDS COMMAND...
until_true() {
    local end=$((SECONDS + $1))
    shift
    until "$@"; do [ $SECONDS -lt $end ] || fail "not in time: $*"; sleep 0.1; done
}
answers() { [ "$(curl -s "$1")" = "$2" ]; }
expect() { answers "$1" "$2" || fail "$1: $(curl -si "$1")"; }
put() { curl -sf -X PUT ${DGATE_ADMIN_TOKEN:+-H "X-DGate-Key: $DGATE_ADMIN_TOKEN"} "$admin/api/v1/$1" -d "$2" >/dev/null || fail "PUT $1 $2"; }

use() {
    step "a route and a module"
    expect $proxy/hello/world '{"message":"Hello, world!"}'
    put module "{\"name\":\"greet\",\"payload\":\"$(echo 'export const requestHandler = ctx => ctx.response().send("hi")' | base64 -w0)\"}"
    put route '{"name":"greet","paths":["/greet"],"methods":["GET"],"modules":["greet"]}'
    expect $proxy/greet hi
}

# Writes FOLDER/key and FOLDER/cert, a self-signed certificate for localhost.
make_certificate() { # FOLDER
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost \
        -addext subjectAltName=DNS:localhost -keyout "$1/key" -out "$1/cert" 2>/dev/null
}

# Adds FOLDER/cert to a CA bundle, in this mount namespace only.
trust() { # FOLDER BUNDLE
    cat "$2" "$1/cert" >"$1/bundle"
    chmod 644 "$1/bundle"
    mount --bind "$1/bundle" "$2"
}

# Calls an HTTPS server that has FOLDER/cert, as an upstream and with fetch(). Both must get STATUS.
call_https() { # FOLDER STATUS
    step "HTTPS through the system's trust store: $2"
    local server url path status
    openssl s_server -accept 127.0.0.1:0 -www -cert "$1/cert" -key "$1/key" >"$1/s_server" 2>&1 &
    server=$!
    until_true 30 grep -qs '^ACCEPT' "$1/s_server"
    url=https://localhost:$(sed -n 's/^ACCEPT .*://p' "$1/s_server")
    put service "{\"name\":\"secure\",\"urls\":[\"$url\"]}"
    put route '{"name":"secure","paths":["/secure"],"methods":["GET"],"service":"secure"}'
    put module "{\"name\":\"fetch\",\"payloadRaw\":\"export const requestHandler = () => fetch('$url').catch(() => new Response('', { status: 502 }))\"}"
    put route '{"name":"fetch","paths":["/fetch"],"methods":["GET"],"modules":["fetch"]}'
    for path in secure fetch; do
        status=$(curl -s -o /dev/null -w '%{http_code}' "$proxy/$path" || true)
        [ "$status" = "$2" ] || { kill "$server"; fail "/$path: status $status, not $2"; }
    done
    kill "$server"
    wait "$server" || true
    ! grep -q 'no CA certificates load' "$log" || fail "the server warns about the system's CAs"
}
