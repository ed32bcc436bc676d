/**
 * The data that tasks have outside their histories: large values, streams, tags and shared results,
 * with the space that these take and the retentions of kinds. Begin with {@link
 * dev.mesh.protocols.tasks.values.Attachments}, which keeps them in step with the tasks.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks.values;

import org.apiguardian.api.API;
