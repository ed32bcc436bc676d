package dev.mesh.protocols.tasks.ledger;

/**
 * The place of a task in its submitter's distributed trace.
 *
 * @param traceparent the value of the {@code traceparent} header, in version 00 of W3C Trace
 *     Context
 * @param submittedAtMillis when the task began to wait, by the submitter's wall clock
 */
public record Trace(String traceparent, long submittedAtMillis) {}
