/**
 * The state that follows from a ledger's log. Every replica applies the same entries in the same
 * order, so all reach the same state. The leader's scheduler ({@code Desk}) proposes the changes,
 * and the state accepts or refuses them. Begin with {@link
 * dev.mesh.protocols.tasks.state.LedgerState}, whose Javadoc lists where each rule is.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks.state;

import org.apiguardian.api.API;
