/**
 * Builds v3 responses, reserves their memory and loads their values. Start at {@code
 * ResponseValues}. It may use {@code api}, but neither the services nor the JSON gateway.
 */
package io.conclave.api.v3.response;
