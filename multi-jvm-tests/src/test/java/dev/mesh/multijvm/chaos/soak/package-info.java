/**
 * The long test of the Maven profile {@code chaos}: five peers work for an hour while one seeded
 * fault follows another. Begin with {@link dev.mesh.multijvm.chaos.soak.SoakRun}. The faults are in
 * {@code Faults}; {@code TaskLoad}, {@code Effects}, {@code SagaLoad}, {@code LockLoad} and {@code
 * Resources} each check one promise, and report to the {@code Findings}.
 */
package dev.mesh.multijvm.chaos.soak;
