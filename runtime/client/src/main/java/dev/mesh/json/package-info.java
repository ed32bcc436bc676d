/**
 * Converts the objects of an application to and from JSON. Begin with {@link
 * dev.mesh.json.MeshJson}. Its modules are in {@code modules}, the check of a round trip in {@code
 * roundtrip}, and the keeping of unknown fields in {@code merge}. The mesh's own records have a
 * mapper of their own, {@code JsonValues}.
 */
@API(status = API.Status.STABLE)
package dev.mesh.json;

import org.apiguardian.api.API;
