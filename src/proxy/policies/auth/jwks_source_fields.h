/* JWKS source fields: the schema rows that the jwt and login sections share (jwks_source.h). */
#ifndef PROXY_POLICIES_AUTH_JWKS_SOURCE_FIELDS_H
#define PROXY_POLICIES_AUTH_JWKS_SOURCE_FIELDS_H

#include "config/model/policies/policies_checks.h"

#define JWKS_SOURCE_FIELDS_INTERNAL_URL(field_path)                                                \
    {                                                                                              \
        .path = (field_path), .type = POLICIES_STRING, .max = POLICIES_STRING_MAX,                 \
        .check = policies_checks_base_url, .default_text = "the issuer",                           \
        .doc = "URL at which the gateway reaches the issuer, if that differs from the public one"  \
    }

#define JWKS_SOURCE_FIELDS_TLS_CA(field_path)                                                      \
    {                                                                                              \
        .path = (field_path), .type = POLICIES_STRING, .max = POLICIES_CHECKS_CA_MAX,              \
        .check = policies_checks_ca_bundle, .default_text = "the system's CAs",                    \
        .doc = "CA bundle (PEM) that verifies the issuer's certificate"                            \
    }

#endif
