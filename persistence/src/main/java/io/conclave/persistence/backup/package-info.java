/** Writes and restores backups. Start at {@code Backup}. It may use the packages beside it. */
package io.conclave.persistence.backup;
