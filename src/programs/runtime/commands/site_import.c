#include "programs/runtime/commands/site_import.h"

#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "config/file/file_text.h"
#include "config/file/import_trial.h"
#include "core/base/arguments.h"
#include "core/base/file.h"
#include "core/base/program_name.h"
#include "core/codec/json/json_access.h"
#include "core/codec/text_encoding.h"
#include "core/codec/yaml/yaml.h"
#include "programs/runtime/caddy_adapt.h"
#include "programs/runtime/compiler_client.h"

extern const char js_tool_import[]; /* NUL-terminated: embedded by cmake/javascript.cmake */

enum { INPUT_MIB = 16, INPUT_MAX = INPUT_MIB << 20, MEMORY_MIB = 4096, TIMEOUT_S = 120 };
enum { LOG_MAX = 64 * 1024 };

struct import {
    struct compiler_client *compiler;
    size_t bytes; /* of all files so far */
    struct err error;
};

static bool read_file(struct import *im, const char *path, struct buf *text)
{
    struct err e = {0};
    enum err_code rc = file_text_read_argument(path, text, &e);
    /* Comments may be in a code page, so only UTF-16 and binary files are rejected here. */
    if (rc == ERR_OK && str_contains(buf_str(text), STR("\0")))
        rc = text_encoding_check(buf_str(text), &e);
    im->bytes += text->len;
    if (rc == ERR_TOO_LARGE || im->bytes > INPUT_MAX)
        (void)err_set(&im->error, ERR_TOO_LARGE, "%s: the input has over %d MiB", path, INPUT_MIB);
    else if (rc != ERR_OK)
        (void)err_set(&im->error, rc, "%s: %s", path, e.msg);
    return rc == ERR_OK && im->bytes <= INPUT_MAX;
}

static bool add_file(struct import *im, const char *path, json_t *files)
{
    struct stat status;
    struct buf text;
    if (stat(path, &status) == 0 && !S_ISREG(status.st_mode)) {
        (void)err_set(&im->error, ERR_INVALID, "%s: an include must be a regular file", path);
        return false;
    }
    buf_init(&text, INPUT_MAX);
    const bool is_read = read_file(im, path, &text);
    json_push(files, json_pack("{s:o, s:o}", "path", json_text_string(str_of(path)), "text",
                               json_text_string(buf_str(&text))));
    buf_finish(&text);
    return is_read;
}

/* Returns a Found of js/tool/import/nginx/includes.ts, or NULL. */
static json_t *find_files(struct import *im, const char *pattern)
{
    glob_t found = {0};
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): this process has one thread */
    const int rc = glob(pattern, GLOB_ERR, NULL, &found);
    const bool is_empty_folder = rc == GLOB_NOMATCH && strpbrk(pattern, "*?[") != NULL;
    json_t *files = rc == 0 || is_empty_folder ? json_array() : json_null();
    for (size_t i = 0; rc == 0 && files != NULL && i < found.gl_pathc; i++) {
        if (!add_file(im, found.gl_pathv[i], files)) {
            json_decref(files);
            files = NULL;
        }
    }
    globfree(&found);
    return files;
}

/* Returns a list of Parsed of js/tool/traefik/file_provider.ts. */
static json_t *parse_texts(const json_t *texts)
{
    json_t *results = json_array();
    json_each (text, texts) {
        struct err e = {0};
        json_t *value = yaml_parse(json_text_str(text), NULL, NULL, NULL, &e);
        json_t *result = value != NULL
                             ? json_pack("{s:o}", "value", value)
                             : json_pack("{s:o}", "error", json_text_string(str_of(e.msg)));
        json_push(results, result);
    }
    return results;
}

static json_t *files_request(struct import *im, const json_t *response)
{
    const json_t *patterns = json_object_get(response, "needs");
    json_t *files = json_object();
    json_each (item, patterns) {
        const char *pattern = json_string_value(item);
        if (json_object_set_new(files, pattern, find_files(im, pattern)) != 0) {
            json_decref(files);
            return NULL;
        }
    }
    return json_pack("{s:o, s:o}", "files", files, "parsed",
                     parse_texts(json_object_get(response, "yaml")));
}

static bool yaml_to_json(struct import *im, const char *path, struct buf *text)
{
    struct err e = {0};
    json_t *value = yaml_parse(buf_str(text), NULL, NULL, NULL, &e);
    buf_clear(text);
    const bool is_converted = value != NULL && json_text_write(text, value);
    if (!is_converted)
        (void)err_set(&im->error, ERR_INVALID, "%s: %s", path, value != NULL ? "too large" : e.msg);
    json_decref(value);
    return is_converted;
}

/* Sets *caddyfile to the former text, unless that was JSON already. */
static bool caddy_to_json(struct import *im, const char *path, struct buf *text, json_t **caddyfile)
{
    json_t *given = json_text_string(buf_str(text));
    const bool is_converted = caddy_adapt(path, text, &im->error) == ERR_OK;
    if (is_converted && !str_eq(json_text_str(given), buf_str(text)))
        *caddyfile = json_incref(given);
    json_decref(given);
    return is_converted;
}

static json_t *input_request(struct import *im, const char *format, const char *path)
{
    struct buf text;
    json_t *request = NULL;
    json_t *caddyfile = NULL;
    buf_init(&text, INPUT_MAX);
    if (read_file(im, path, &text) &&
        (strcmp(format, "traefik") != 0 || yaml_to_json(im, path, &text)) &&
        (strcmp(format, "caddy") != 0 || caddy_to_json(im, path, &text, &caddyfile))) {
        char *given = file_directory(path);
        char *folder = realpath(given[0] != '\0' ? given : ".", NULL);
        request = json_pack("{s:{s:s, s:o, s:o, s:o, s:o*}}", "input", "format", format, "path",
                            json_text_string(str_of(strcmp(path, "-") == 0 ? "stdin" : path)),
                            "folder", json_text_string(str_of(folder != NULL ? folder : given)),
                            "text", json_text_string(buf_str(&text)), "caddyfile", caddyfile);
        free(folder);
        free(given);
    }
    buf_finish(&text);
    return request;
}

/* Takes the request, which is NULL after an error. */
static json_t *call(struct import *im, json_t *request)
{
    struct err e = {0};
    if (request == NULL)
        return NULL;
    json_t *response = compiler_client_call_ok(im->compiler, request, &e);
    if (response == NULL)
        (void)err_set(&im->error, ERR_INTERNAL, "the import failed: %s", e.msg);
    return response;
}

static json_t *translate(struct import *im, json_t *input)
{
    if (compiler_client_create((size_t)MEMORY_MIB << 20, &im->compiler, &im->error) != ERR_OK)
        return NULL;
    compiler_client_set_timeout(im->compiler, (uint64_t)TIMEOUT_S * 1000);
    json_t *loaded = call(im, json_pack("{s:s}", "extension", js_tool_import));
    json_t *response = loaded != NULL ? call(im, json_incref(input)) : NULL;
    json_decref(loaded);
    while (json_object_get(response, "needs") != NULL) {
        json_t *request = files_request(im, response);
        json_decref(response);
        response = call(im, request);
    }
    compiler_client_destroy(im->compiler);
    return response;
}

static int check_output(struct str trial, const char *program)
{
    struct buf log;
    struct err e = {0};
    buf_init(&log, LOG_MAX);
    const enum err_code rc = trial.len > 0 ? import_trial_run(trial, &log, &e) : ERR_OK;
    if (rc == ERR_INVALID) {
        (void)fprintf(stderr, "%.*s%s: %s: run dgate check for the lines to change\n",
                      STR_ARG(buf_str(&log)), program, e.msg);
    } else if (rc != ERR_OK) {
        (void)fprintf(stderr, "%s: the output is not checked: %s\n", program, e.msg);
    }
    buf_finish(&log);
    return rc == ERR_OK ? EXIT_SUCCESS : EXIT_FAILURE;
}

static int print_result(const json_t *result, const char *program)
{
    const json_t *lines = json_object_get(result, "report");
    const long long failures = json_get_int(result, "failures");
    if (fputs(json_get_string(result, "output"), stdout) < 0 || fflush(stdout) != 0) {
        (void)fprintf(stderr, "%s: cannot write the output: %s\n", program, strerror(errno));
        return EXIT_FAILURE;
    }
    json_each (line, lines)
        (void)fprintf(stderr, "%s\n", json_string_value(line));
    if (failures == 0)
        return check_output(json_text_member(result, "trial"), program);
    (void)fprintf(stderr, "%s: %lld %s could not be translated\n", program, failures,
                  failures == 1 ? "item" : "items");
    return EXIT_FAILURE;
}

int site_import_run(char **args)
{
    if (args[0] == NULL || args[1] == NULL || args[2] != NULL) {
        (void)fputs("dgate-runtime: --import is for internal use only\n", stderr);
        return ARGUMENTS_USAGE;
    }
    struct import im = {0};
    const char *program = program_name_get();
    json_t *input = input_request(&im, args[0], args[1]);
    json_t *result = input != NULL ? translate(&im, input) : NULL;
    const char *error = result != NULL ? json_get_string(result, "error") : im.error.msg;
    if (error != NULL)
        (void)fprintf(stderr, "%s: %s\n", program, error);
    const int status = error != NULL ? ARGUMENTS_USAGE : print_result(result, program);
    json_decref(result);
    json_decref(input);
    return status;
}
