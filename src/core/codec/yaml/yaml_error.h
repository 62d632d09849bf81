/* YAML error messages: turns libyaml errors into advice for the author. Private to yaml.c. */
#ifndef CORE_CODEC_YAML_YAML_ERROR_H
#define CORE_CODEC_YAML_YAML_ERROR_H

#include <yaml.h>

#include "core/base/str.h"
#include "core/codec/text_fault.h"

/* Fills f with the error that parser found in text. */
void yaml_error_explain(const yaml_parser_t *parser, struct str text, struct text_fault *f);

#endif
