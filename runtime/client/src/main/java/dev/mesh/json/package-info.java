/**
 * Converts the objects of an application to and from JSON. Begin with {@link
 * dev.mesh.json.MeshJson}. Each value of a task leaves through {@code WrittenValue}, which finds
 * its losses, and reaches a handler through {@code ReadValue}. The mesh's own records have a mapper
 * of their own, {@code JsonValues}.
 */
@API(status = API.Status.STABLE)
package dev.mesh.json;

import org.apiguardian.api.API;
