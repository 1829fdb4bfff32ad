/**
 * Holds the code that all client APIs share: access to the member, headers, probes and request
 * metrics. Start at {@code MemberGateways}. It may use {@code net} and the module {@code actors},
 * but not its own subpackages.
 */
package io.conclave.api;
