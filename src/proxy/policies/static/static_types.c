#include "proxy/policies/static/static_types.h"

#include "core/base/container.h"
#include "core/codec/json/json_access.h"

static const struct {
    const char *extension;
    const char *type;
} builtin[] = {
    {"7z", "application/x-7z-compressed"},
    {"aac", "audio/aac"},
    {"apk", "application/vnd.android.package-archive"},
    {"apng", "image/apng"},
    {"atom", "application/atom+xml"},
    {"avi", "video/x-msvideo"},
    {"avif", "image/avif"},
    {"bin", "application/octet-stream"},
    {"bmp", "image/bmp"},
    {"br", "application/octet-stream"},
    {"bz2", "application/x-bzip2"},
    {"cjs", "text/javascript; charset=utf-8"},
    {"css", "text/css; charset=utf-8"},
    {"csv", "text/csv; charset=utf-8"},
    {"doc", "application/msword"},
    {"docx", "application/vnd.openxmlformats-officedocument.wordprocessingml.document"},
    {"eot", "application/vnd.ms-fontobject"},
    {"epub", "application/epub+zip"},
    {"flac", "audio/flac"},
    {"geojson", "application/geo+json"},
    {"gif", "image/gif"},
    {"glb", "model/gltf-binary"},
    {"gltf", "model/gltf+json"},
    {"gz", "application/gzip"},
    {"heic", "image/heic"},
    {"htm", "text/html; charset=utf-8"},
    {"html", "text/html; charset=utf-8"},
    {"ico", "image/x-icon"},
    {"ics", "text/calendar; charset=utf-8"},
    {"jar", "application/java-archive"},
    {"jpeg", "image/jpeg"},
    {"jpg", "image/jpeg"},
    {"js", "text/javascript; charset=utf-8"},
    {"json", "application/json"},
    {"jsonld", "application/ld+json"},
    {"jxl", "image/jxl"},
    {"m3u8", "application/vnd.apple.mpegurl"},
    {"m4a", "audio/mp4"},
    {"m4s", "video/iso.segment"},
    {"m4v", "video/mp4"},
    {"map", "application/json"},
    {"md", "text/markdown; charset=utf-8"},
    {"mjs", "text/javascript; charset=utf-8"},
    {"mkv", "video/x-matroska"},
    {"mov", "video/quicktime"},
    {"mp3", "audio/mpeg"},
    {"mp4", "video/mp4"},
    {"mpd", "application/dash+xml"},
    {"mpeg", "video/mpeg"},
    {"oga", "audio/ogg"},
    {"ogg", "audio/ogg"},
    {"ogv", "video/ogg"},
    {"opus", "audio/ogg"},
    {"otf", "font/otf"},
    {"pdf", "application/pdf"},
    {"png", "image/png"},
    {"pptx", "application/vnd.openxmlformats-officedocument.presentationml.presentation"},
    {"rss", "application/rss+xml"},
    {"rtf", "application/rtf"},
    {"svg", "image/svg+xml"},
    {"tar", "application/x-tar"},
    {"tgz", "application/gzip"},
    {"tif", "image/tiff"},
    {"tiff", "image/tiff"},
    {"toml", "application/toml"},
    {"ts", "video/mp2t"},
    {"ttf", "font/ttf"},
    {"txt", "text/plain; charset=utf-8"},
    {"vtt", "text/vtt; charset=utf-8"},
    {"wasm", "application/wasm"},
    {"wav", "audio/wav"},
    {"webm", "video/webm"},
    {"webmanifest", "application/manifest+json"},
    {"webp", "image/webp"},
    {"woff", "font/woff"},
    {"woff2", "font/woff2"},
    {"xhtml", "application/xhtml+xml"},
    {"xls", "application/vnd.ms-excel"},
    {"xlsx", "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"},
    {"xml", "application/xml"},
    {"xz", "application/x-xz"},
    {"yaml", "application/yaml"},
    {"yml", "application/yaml"},
    {"zip", "application/zip"},
    {"zst", "application/zstd"},
};

/* What web servers pass to PHP. */
static const char *const scripts[] = {"php",  "phtml", "phar", "php3",
                                      "php4", "php5",  "php7", "php8"};

static struct str extension_of(struct str path)
{
    size_t at = path.len;
    while (at > 0 && path.p[at - 1] != '.' && path.p[at - 1] != '/')
        at--;
    return at > 0 && path.p[at - 1] == '.' ? str_skip(path, at) : (struct str){0};
}

static unsigned script_of_extension(struct str extension)
{
    for (size_t i = 0; i < ARRAY_LEN(scripts); i++) {
        if (str_eq_nocase(str_of(scripts[i]), extension))
            return 1U << i;
    }
    return 0;
}

unsigned static_types_script(struct str path)
{
    return script_of_extension(extension_of(path));
}

unsigned static_types_published_scripts(json_t *custom)
{
    unsigned set = 0;
    for (void *it = json_object_iter(custom); it != NULL; it = json_object_iter_next(custom, it))
        set |= script_of_extension(str_of(json_object_iter_key(it)));
    return set;
}

struct str static_types_find(json_t *custom, struct str path)
{
    const struct str extension = extension_of(path);
    if (extension.len == 0)
        return extension;
    json_each_member (key, type, custom) {
        if (str_eq_nocase(str_of(key), extension))
            return json_text_str(type);
    }
    for (size_t i = 0; i < ARRAY_LEN(builtin); i++) {
        if (str_eq_nocase(str_of(builtin[i].extension), extension))
            return str_of(builtin[i].type);
    }
    return (struct str){0};
}

bool static_types_is_html(struct str type)
{
    return str_starts_nocase(type, STR("text/html"));
}
