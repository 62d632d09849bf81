sites:
  # A certificate from files.
  shop.localhost:
    certFile: .dgate/shop.pem
    keyFile: .dgate/shop.key
    respond: the shop

  # mTLS: clients must present a certificate from this CA.
  partners.localhost:
    clientCaFile: .dgate/authority.pem
    respond: hello, partner

  # A certificate that "dgate run" obtains and renews with ACME.
  new.example.com:
    respond: the new shop

acme:
  directory: https://localhost:14000/dir # remove this line to use Let's Encrypt
