/**
 * Tools that this project's tests need beyond {@code dev.mesh.testkit}. Begin with {@link
 * dev.mesh.multijvm.support.TestMesh} for unusual meshes, and with {@link
 * dev.mesh.multijvm.support.MultiNodeRun} for Pekko's multi-node testkit.
 */
package dev.mesh.multijvm.support;
