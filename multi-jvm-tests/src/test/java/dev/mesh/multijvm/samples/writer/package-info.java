/**
 * The program that writes a sample. {@code samples/make-sample} compiles this package against the
 * build that is to write, so the package uses only what releases offer to users: the Java API, the
 * HTTP routes, the settings and the commands. Begin with {@link
 * dev.mesh.multijvm.samples.writer.SampleWriter}.
 */
package dev.mesh.multijvm.samples.writer;
