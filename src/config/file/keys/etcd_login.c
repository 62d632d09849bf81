#include "config/file/keys/etcd_login.h"

#include "config/file/file_text.h"
#include "config/file/report.h"

enum { PASSWORD_MAX = 4096 };

enum err_code etcd_login_password(const struct config_cluster *c, struct buf *password,
                                  struct err *e)
{
    struct buf file;
    buf_init(&file, PASSWORD_MAX);
    enum err_code code =
        c->password_file[0] != '\0' ? file_text_read_utf8(c->password_file, &file, e) : ERR_OK;
    struct str text = c->password_file[0] != '\0' ? buf_str(&file) : str_of(c->password);
    while (text.len > 0 && (text.p[text.len - 1] == '\n' || text.p[text.len - 1] == '\r'))
        text.len--;
    if (code != ERR_OK)
        err_context(e, "cannot read %s", c->password_file);
    else if (text.len == 0 || !buf_add(password, text))
        code = err_set(e, ERR_INVALID, "the password is empty or too long");
    buf_finish(&file);
    return code;
}

static void check_password(const struct config_cluster *c, struct report *r)
{
    struct buf password;
    struct err e = {0};
    buf_init(&password, PASSWORD_MAX);
    if (etcd_login_password(c, &password, &e) != ERR_OK) {
        report_problem(r, c->password[0] != '\0' ? "cluster.password" : "cluster.password_file",
                       "%s", e.msg);
    }
    buf_finish(&password);
}

void etcd_login_check(const struct config_cluster *c, struct report *r)
{
    const bool has_user = c->username[0] != '\0';
    const int passwords = (c->password[0] != '\0') + (c->password_file[0] != '\0');
    if (!c->enabled)
        return;
    if (strchr(c->endpoints, '@') != NULL) {
        report_problem(r, "cluster.endpoints",
                       "must not contain credentials: use cluster.username and cluster.password");
    }
    if (c->endpoints[0] == '\0' && c->compaction == CONFIG_COMPACTION_NEVER) {
        report_problem(r, "cluster.compaction",
                       "never needs cluster.endpoints: DGate always compacts the managed etcd");
    }
    if (!has_user && passwords == 0)
        return;
    if (!has_user)
        report_problem(r, "cluster.username", "is required with a password");
    else if (c->endpoints[0] == '\0')
        report_problem(r, "cluster.username", "needs cluster.endpoints: the managed etcd has none");
    else if (passwords != 1)
        report_problem(r, "cluster.username", "needs either password or password_file");
    else
        check_password(c, r);
}
