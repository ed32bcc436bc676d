/** An earlier name of the API in {@code dev.mesh.persistence.replicated}. Deprecated. */
package dev.mesh.persistence.replicated.query;
