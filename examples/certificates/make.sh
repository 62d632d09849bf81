#!/bin/sh
# Makes what the example needs, into .dgate beside this script: an authority, a certificate for a shop, and one for a partner.
set -eu
mkdir -p "$(dirname "$0")/.dgate"
cd "$(dirname "$0")/.dgate"

# NAME SUBJECT OPTION...: a key, and a certificate that is signed by itself, or a request for one.
new() {
    name=$1 subject=$2
    shift 2
    openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$name.key" -subj "/CN=$subject" "$@" 2>/dev/null
}

new authority "Example authority" -x509 -out authority.pem
for host in shop.localhost partner; do
    new "${host%%.*}" "$host" -out request.csr
    echo "subjectAltName = DNS:$host" >names.ext
    openssl x509 -req -in request.csr -CA authority.pem -CAkey authority.key -CAcreateserial -days 90 -extfile names.ext -out "${host%%.*}.pem" 2>/dev/null
done
rm request.csr names.ext
