/**
 * Decisions by the votes of peers or agents. Begin with {@link dev.mesh.decision.Decisions}, which
 * {@code Mesh.decisions()} returns. The rules are in {@code dev.mesh.protocols.decision}.
 */
@API(status = API.Status.STABLE)
package dev.mesh.decision;

import org.apiguardian.api.API;
