package dev.mesh.protocols.tasks.ledger;

/**
 * The tasks of one kind that wait for a fix.
 *
 * @param task the id of the one whose try comes next
 * @param error the beginning of that task's error
 */
public record Defect(String kind, long tasks, String task, String error) {}
