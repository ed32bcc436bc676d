/**
 * Opens what released builds have stored: the archives in {@code multi-jvm-tests/samples}. Begin
 * with {@code SamplesIT}. The package {@code writer} makes such archives.
 */
package dev.mesh.multijvm.samples;
