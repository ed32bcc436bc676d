/**
 * Keeps the requests of one team from delaying those of the others. Begin with {@link
 * dev.mesh.http.turns.TeamTurns}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.http.turns;

import org.apiguardian.api.API;
