/**
 * Finds out who sends a request, and what the sender may do. Begin with {@link
 * dev.mesh.http.access.AccessControl}.
 */
package dev.mesh.http.access;
