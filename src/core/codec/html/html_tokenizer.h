/* HTML tokenizer (HTML standard, section 13.2.5). It only finds the boundaries of tokens, and
 * decodes nothing, so that unchanged input keeps its bytes. */
#ifndef CORE_CODEC_HTML_HTML_TOKENIZER_H
#define CORE_CODEC_HTML_HTML_TOKENIZER_H

#include "core/base/str.h"

/* Unfinished input that is longer than this is markup, which ends with ">". */
enum { HTML_TOKENIZER_PARTIAL_MAX = 10 };

enum html_token {
    HTML_TOKEN_NONE, /* the rest needs more input */
    HTML_TOKEN_TEXT,
    HTML_TOKEN_START_TAG,
    HTML_TOKEN_END_TAG,
    HTML_TOKEN_COMMENT,
    HTML_TOKEN_DOCTYPE,
    HTML_TOKEN_OTHER, /* "</>", the brackets of CDATA, an unfinished tag at the end */
};

enum html_mode {
    HTML_MODE_DATA,
    HTML_MODE_RAW_TEXT, /* also RCDATA, since character references stay as they are */
    HTML_MODE_SCRIPT,
    HTML_MODE_SCRIPT_ESCAPED,
    HTML_MODE_SCRIPT_DOUBLE_ESCAPED,
    HTML_MODE_PLAIN_TEXT,
    HTML_MODE_CDATA,
};

/* A zeroed one is at the start of a document. */
struct html_tokenizer {
    struct str input; /* borrowed */
    bool is_final;    /* no input follows */
    /* The token's range in input, and that of a tag's name or a declaration's text. */
    size_t start;
    size_t end;
    size_t inner_start;
    size_t inner_end;
    bool is_self_closing;
    /* Tree construction sets these after a tag. */
    enum html_mode mode;
    struct str raw_text_tag; /* borrowed while the element is open */
    bool allows_cdata;
};

/* Finds the token that begins at t->end. */
enum html_token html_tokenizer_next(struct html_tokenizer *t);

#endif
