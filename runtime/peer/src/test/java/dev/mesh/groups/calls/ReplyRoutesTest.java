package dev.mesh.groups.calls;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.GroupId;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ReplyRoutesTest {
  private static final GroupId GROUP = new GroupId(1);
  private static final CallFrame.Content READ = new CallFrame.Reads(List.of(1L));

  private final ReplyRoutes<String> routes = new ReplyRoutes<>(7);

  private static CallFrame replyTo(CallFrame call) {
    return new CallFrame(
        call.group(), call.caller(), new CallFrame.Replied(new GroupCall.Unknown(List.of(1L))));
  }

  @Test
  void aReplyGoesToTheRouterOfItsGroup() {
    CallFrame call = routes.frameOf(GROUP, READ, "first");
    routes.frameOf(new GroupId(2), READ, "second");
    assertEquals(Optional.of("first"), routes.routerOf(replyTo(call)));
  }

  @Test
  void dropsAReplyToAnEarlierProcessAlthoughItsCallHadTheSameId() {
    CallFrame earlier = new ReplyRoutes<String>(6).frameOf(GROUP, READ, "before the restart");
    routes.frameOf(GROUP, READ, "after the restart");
    assertEquals(Optional.empty(), routes.routerOf(replyTo(earlier)));
  }

  @Test
  void dropsAReplyFromAGroupThatWasNotCalled() {
    assertEquals(Optional.empty(), routes.routerOf(replyTo(new CallFrame(GROUP, 7, READ))));
  }
}
