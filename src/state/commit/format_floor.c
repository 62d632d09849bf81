#include "state/commit/format_floor.h"

#define RECORD STR("needs\0format\0\0floor")

bool format_floor_is_recorded(struct store_write *w)
{
    return store_write_get_number(w, RECORD) >= FORMAT_FLOOR;
}

bool format_floor_is_in(struct store_read *r)
{
    return store_get_number(r, RECORD) >= FORMAT_FLOOR;
}

enum err_code format_floor_record(struct store_write *w, struct err *e)
{
    if (format_floor_is_recorded(w))
        return ERR_OK;
    const enum err_code code = store_put_number(w, RECORD, FORMAT_FLOOR, e);
    if (code != ERR_OK || store_write_get_number(w, STR("format")) >= FORMAT_FLOOR)
        return code;
    return store_put_number(w, STR("format"), FORMAT_FLOOR, e);
}
