package dev.mesh.groups.calls;

import dev.mesh.protocols.GroupId;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the router that a reply is meant for. Routers number their calls from the beginning after a
 * restart, so a reply to an earlier process could be taken for the answer to a new call. Each frame
 * therefore names its caller, and a reply to another caller has no router. Not thread-safe.
 *
 * @param <R> the address of a router
 */
public final class ReplyRoutes<R> {
  private final long caller;
  private final Map<GroupId, R> routers = new HashMap<>();

  /**
   * @param caller a number that no earlier process of this peer has used
   */
  public ReplyRoutes(long caller) {
    this.caller = caller;
  }

  /** Returns the frame of a call, and remembers the router of its group. */
  public CallFrame frameOf(GroupId group, CallFrame.Content call, R router) {
    routers.put(group, router);
    return new CallFrame(group, caller, call);
  }

  /** Returns the router that waits for a reply; empty if the reply must be dropped. */
  public Optional<R> routerOf(CallFrame reply) {
    return reply.caller() == caller
        ? Optional.ofNullable(routers.get(reply.group()))
        : Optional.empty();
  }
}
