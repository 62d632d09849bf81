#include "config/model/fields/fields.h"
#include "state/change/apply/change_merge.h"
#include "testing.h"

/* A service has more than 64 fields. */
static void test_a_field_states_only_itself_and_its_other_forms(void **state)
{
    (void)state;
    const struct fields_table table = fields_of(MODEL_SERVICE);
    for (size_t i = 0; i < table.n; i++) {
        json_t *entry = json_pack("{s:i}", table.v[i].name, 1);
        const change_merge_mask stated = change_merge_stated(MODEL_SERVICE, entry);
        const bool is_input = table.v[i].output != FIELDS_INTERNAL;
        for (size_t k = 0; k < table.n; k++) {
            assert_int_equal((stated >> k & 1) != 0,
                             is_input && table.v[k].offset == table.v[i].offset);
        }
        json_decref(entry);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_field_states_only_itself_and_its_other_forms)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
