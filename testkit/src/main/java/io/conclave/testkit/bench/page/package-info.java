/** Stores benchmark results, and renders the manual's tables and chart. Start at {@code Pages}. */
package io.conclave.testkit.bench.page;
