/** The syntax of etcdctl 2, which the operator's commands share: parsing, help and completion. */
package io.conclave.ctl.syntax;
