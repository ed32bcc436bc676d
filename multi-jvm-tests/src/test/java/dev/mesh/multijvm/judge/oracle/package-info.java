/** The rules by which a play is judged. Begin at {@code Oracle}. */
package dev.mesh.multijvm.judge.oracle;
