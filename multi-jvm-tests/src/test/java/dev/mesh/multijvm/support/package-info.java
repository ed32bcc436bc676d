/**
 * Tools that this project's tests need beyond {@code dev.mesh.testkit}. Begin with {@link
 * dev.mesh.multijvm.support.TestMesh} for unusual meshes.
 */
package dev.mesh.multijvm.support;
