/**
 * The tools that agents call. {@code mcp-tools.conf} has their descriptions and schemas, and {@link
 * dev.mesh.mcp.tools.Tools} says which method implements each tool. Tools take and return JSON, use
 * only {@code http.api}, and know nothing of the protocol.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.mcp.tools;

import org.apiguardian.api.API;
