/** The test kits and meshes on which programs run. Each is a {@code Venue}. */
package dev.mesh.multijvm.judge.stages;
