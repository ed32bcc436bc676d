/** An earlier name of the API in {@code dev.mesh.statemachine}. Deprecated. */
package dev.mesh.replicated;
