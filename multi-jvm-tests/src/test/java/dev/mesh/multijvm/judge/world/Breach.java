package dev.mesh.multijvm.judge.world;

/**
 * A broken rule.
 *
 * @param sign says what is wrong, in the same words for all programs
 * @param detail names the call or the task
 */
public record Breach(String sign, String detail) {}
