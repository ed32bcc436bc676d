/**
 * The JSON forms of tasks, decisions, peers and the like, which HTTP routes and MCP tools share.
 * {@link dev.mesh.http.json.TaskJson} is an example.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.http.json;

import org.apiguardian.api.API;
