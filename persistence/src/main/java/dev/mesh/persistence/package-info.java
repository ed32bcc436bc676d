/**
 * The data that a peer keeps on disk, and the interfaces to it.
 *
 * <p>Begin with {@link dev.mesh.persistence.ReplicatedLog}, which sends commands to a replicated
 * group. {@link dev.mesh.persistence.Slices} says which group keeps which persistence id. All
 * modules use {@link dev.mesh.persistence.CheckedConfig} to read settings, {@link
 * dev.mesh.persistence.OpenCalls} for futures that always complete, and {@link
 * dev.mesh.failures.Failures} to unwrap and describe exceptions. This package uses none of its
 * subpackages.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.persistence;

import org.apiguardian.api.API;
