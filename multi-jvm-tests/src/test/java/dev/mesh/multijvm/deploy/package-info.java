/**
 * Tests of the files in {@code config/deploy}. They need no container engine: {@link
 * dev.mesh.multijvm.deploy.Image} follows the Dockerfile in a folder, and a {@link
 * dev.mesh.multijvm.deploy.Container} is a process.
 */
package dev.mesh.multijvm.deploy;
