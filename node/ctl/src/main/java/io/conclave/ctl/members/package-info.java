/**
 * Conclave's own commands that change the members in several steps: {@code member set} with the
 * Helm chart's checks, and {@code member switch}. Start at {@code MemberSteps}. It may use {@code
 * ctl.v3.command}.
 */
package io.conclave.ctl.members;
