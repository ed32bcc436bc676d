/** Java's handler for programs. Begin at {@code Interpreter}. */
package dev.mesh.multijvm.judge.interpreter;
