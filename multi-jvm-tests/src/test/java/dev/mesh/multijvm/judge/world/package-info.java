/**
 * The world around one program. A {@code Play} starts the program on a {@code Stage}, the {@code
 * Partner} serves its steps, the {@code Callers} signal it, and the {@code Operator} follows the
 * mesh's advice. They all write to one {@code Log}.
 *
 * <p>An <b>address</b> names one call of a node: {@code n0/n3/n7i2} is the node {@code n7} in turn
 * 2 of a loop, in the child {@code n3}.
 */
package dev.mesh.multijvm.judge.world;
