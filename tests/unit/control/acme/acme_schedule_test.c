#include "control/acme/acme_schedule.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "core/codec/x509/certificate_request.h"
#include "testing.h"

static void test_certificates_with_one_validity_period_differ_in_their_renewal_time(void **state)
{
    const int64_t day_ms = MS_PER_DAY;
    const struct certificate_request_renewal_info facts = {.not_after_ms = 90 * day_ms};
    json_t *before = NULL;
    (void)state;
    for (int64_t i = 0; i < 3; i++) {
        json_t *certificate = json_object();
        acme_schedule_add_times(certificate, before, &facts, day_ms);
        assert_int_equal(json_get_int(certificate, "renewAt"), 60 * day_ms + i);
        json_decref(before);
        before = certificate;
    }
    json_decref(before);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_certificates_with_one_validity_period_differ_in_their_renewal_time)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
