/**
 * The Model Context Protocol (MCP) at {@code /mcp}: the official SDK behind one route. Begin with
 * {@link dev.mesh.mcp.McpRoute}. The server keeps no protocol state, so a client can switch to
 * another peer at any time. The tools are in {@code mcp.tools}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.mcp;

import org.apiguardian.api.API;
