/**
 * Knows which agents are alive, and keeps the others out of the views of workers. Begin at {@link
 * dev.mesh.agents.Presence}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.agents;

import org.apiguardian.api.API;
