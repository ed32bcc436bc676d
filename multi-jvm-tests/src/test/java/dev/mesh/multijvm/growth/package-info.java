/**
 * Long checks of what a mesh costs as it ages: {@link DiskLevelsOffIT} and {@link RestoreOutageIT}.
 * Both print the figures for benchmarks.md.
 */
package dev.mesh.multijvm.growth;
