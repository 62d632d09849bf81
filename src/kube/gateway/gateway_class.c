/* GatewayClasses. The result is NULL for those of other controllers, and otherwise {problem}. */
#include "base/container.h"
#include "kube/kube_json.h"

/* Sorted, as the API requires. The conformance suite runs the tests of these features. */
static const char *const features[] = {
    "BackendTLSPolicy",
    "BackendTLSPolicySANValidation",
    "GRPCRoute",
    "GRPCRouteNamedRouteRule",
    "GRPCRouteRequestHeaderModifier",
    "Gateway",
    "GatewayAddressEmpty",
    "GatewayBackendClientCertificate",
    "GatewayFrontendClientCertificateValidation",
    "GatewayFrontendClientCertificateValidationInsecureFallback",
    "GatewayHTTPListenerIsolation",
    "GatewayHTTPSListenerDetectMisdirectedRequests",
    "GatewayInfrastructure",
    "GatewayPort8080",
    "GatewayRouteHostnameIntersectionPrecedence",
    "GatewayStaticAddresses",
    "HTTPRoute",
    "HTTPRoute303RedirectStatusCode",
    "HTTPRoute307RedirectStatusCode",
    "HTTPRoute308RedirectStatusCode",
    "HTTPRouteBackendProtocolH2C",
    "HTTPRouteBackendProtocolWebSocket",
    "HTTPRouteBackendRequestHeaderModification",
    "HTTPRouteBackendTimeout",
    "HTTPRouteBackendURLRewrite",
    "HTTPRouteCORS",
    "HTTPRouteDestinationPortMatching",
    "HTTPRouteHostRewrite",
    "HTTPRouteMethodMatching",
    "HTTPRouteNamedRouteRule",
    "HTTPRouteParentRefPort",
    "HTTPRoutePathRedirect",
    "HTTPRoutePathRewrite",
    "HTTPRoutePortRedirect",
    "HTTPRouteQueryParamMatching",
    "HTTPRouteRequestMirror",
    "HTTPRouteRequestMultipleMirrors",
    "HTTPRouteRequestPercentageMirror",
    "HTTPRouteRequestTimeout",
    "HTTPRouteResponseHeaderModification",
    "HTTPRouteRetryCodes",
    "HTTPRouteRetryConnectionError",
    "HTTPRouteSchemeRedirect",
    "ListenerSet",
    "ReferenceGrant",
    "TCPRoute",
    "TLSRoute",
    "TLSRouteModeMixed",
    "TLSRouteModeTerminate",
};

static void translate(struct kube_run *t, const json_t *class)
{
    struct kube_problem problem = {0};
    if (!kube_json_is(class, "spec.controllerName", kube_run_options(t)->controller_name))
        return;
    if (kube_json_at(class, "spec.parametersRef") != NULL) {
        (void)kube_run_fail(t, &problem, "InvalidParameters",
                            "the GatewayClass has a parametersRef, and DGate takes no parameters");
    }
    json_t *list = json_array();
    for (size_t i = 0; i < ARRAY_LEN(features); i++)
        kube_json_push(list, json_pack("{s:s}", "name", features[i]));
    kube_run_status(t, json_pack("{s:[o], s:o}", "conditions",
                                 kube_json_verdict(class, "Accepted", problem), "supportedFeatures",
                                 list));
    kube_run_set_result(t, json_pack("{s:o*}", "problem", kube_json_from_problem(problem)));
}

const struct kube_kind gateway_class_kind = {
    .name = "GatewayClass",
    .group = KUBE_GATEWAY_GROUP,
    .version = "v1",
    .resource = "gatewayclasses",
    .is_cluster_scoped = true,
    .has_status = true,
    .translate = translate,
};
