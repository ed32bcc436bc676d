/**
 * Keeps the stored fields that a type does not know. Begin with {@link
 * dev.mesh.json.merge.UnknownFields}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.json.merge;

import org.apiguardian.api.API;
