/**
 * The JSON of tasks, for the routes, the MCP tools, the Java client and the command line. Begin
 * with {@link dev.mesh.task.json.NewTask}. Views, details, counts and groups need no type here,
 * because {@link dev.mesh.wire.Wire} writes and reads the records of the API.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.task.json;

import org.apiguardian.api.API;
