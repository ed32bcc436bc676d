/**
 * Whether an actor system fits the cluster of its mesh. Peers send each other their {@link
 * dev.mesh.peer.join.JoinTerms}, and {@link dev.mesh.peer.join.JoinCheck} compares them before a
 * peer joins; begin there. {@link dev.mesh.peer.join.JoinActor} exchanges terms with actor systems
 * that no hello reaches. {@link dev.mesh.peer.join.ClusterRefusal} explains a refusal by Pekko
 * itself. A launched witness takes {@link dev.mesh.peer.join.AdoptedSettings} from an application.
 * {@link dev.mesh.peer.join.ConnectionWatch} replaces connections that lead to the wrong peer.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.peer.join;

import org.apiguardian.api.API;
