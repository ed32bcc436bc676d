/**
 * The tools that agents call. {@code mcp-tools.conf} has their descriptions and schemas, and {@link
 * dev.mesh.mcp.tools.Tools} says which method implements each tool. Tools take and return JSON, use
 * only {@code http.api}, and know nothing of the protocol.
 */
package dev.mesh.mcp.tools;
