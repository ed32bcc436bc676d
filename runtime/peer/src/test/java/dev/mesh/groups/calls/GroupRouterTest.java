package dev.mesh.groups.calls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.ReplicatedLogException.Reason;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class GroupRouterTest {
  private static final PeerId A = new PeerId("a");
  private static final PeerId B = new PeerId("b");

  private static final long NEVER_MILLIS = Duration.ofHours(1).toMillis();
  private static final CallSettings USUAL = settings(NEVER_MILLIS, NEVER_MILLIS, 20_000);
  private static final CallSettings FAST_RETRIES = settings(NEVER_MILLIS, 50, 20_000);
  private static final CallSettings SHORT_TIMEOUT = settings(200, NEVER_MILLIS, 20_000);

  private final ActorTestKit kit = ActorTestKit.create();
  private final TestProbe<GroupCall> a = kit.createTestProbe(GroupCall.class);
  private final TestProbe<GroupCall> b = kit.createTestProbe(GroupCall.class);
  private final Map<PeerId, ActorRef<GroupCall>> known = new ConcurrentHashMap<>();
  private final AtomicReference<Optional<String>> refusal = new AtomicReference<>(Optional.empty());
  private CallSettings settings;

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  @Test
  void asksTheLocalReplicaFirstAndFollowsItsHint() {
    var router = router(USUAL);
    var answer = call(router, LocalCall.Kind.PROPOSE, "x");
    GroupCall.Propose first = a.expectMessageClass(GroupCall.Propose.class);
    first.replyTo().tell(new GroupCall.NotLeader(ids(first), Optional.of(B)));
    GroupCall.Propose second = b.expectMessageClass(GroupCall.Propose.class);
    assertEquals(first.commands(), second.commands());
    second
        .replyTo()
        .tell(
            new GroupCall.Answers(
                List.of(new GroupCall.Answer(ids(second).get(0), 7, Bytes.utf8("done")))));
    assertEquals(7, answer.join().index());
    assertEquals("done", answer.join().answer().asUtf8());
  }

  @Test
  void aCallWaitsForTheRouterOfANewGroup() {
    Map<GroupId, ActorRef<GroupRouter.Command>> routers = new ConcurrentHashMap<>();
    var log = new RoutedLog(routers, Map.of(), Optional::empty, kit.system(), USUAL.timeout());
    var index = log.readIndex(new GroupId(1)).toCompletableFuture();
    routers.put(new GroupId(1), router(USUAL));
    GroupCall.Read read = a.expectMessageClass(GroupCall.Read.class);
    read.replyTo()
        .tell(
            new GroupCall.Answers(
                List.of(new GroupCall.Answer(read.ids().get(0), 3, Bytes.EMPTY))));
    assertEquals(3, index.join());
  }

  @Test
  void aCallToAnUnknownGroupEndsWithoutEffect() {
    var log =
        new RoutedLog(Map.of(), Map.of(), Optional::empty, kit.system(), SHORT_TIMEOUT.timeout());
    var answer = log.propose(new GroupId(1), Bytes.EMPTY).toCompletableFuture();
    Throwable failure = assertThrows(CompletionException.class, answer::join).getCause();
    assertEquals(
        Reason.UNAVAILABLE, assertInstanceOf(ReplicatedLogException.class, failure).reason());
  }

  @Test
  void asksAnotherReplicaWhenTheFirstIsSilent() {
    var router = router(FAST_RETRIES);
    var answer = call(router, LocalCall.Kind.READ, "");
    a.expectMessageClass(GroupCall.Read.class);
    GroupCall.Read read = b.expectMessageClass(GroupCall.Read.class);
    read.replyTo()
        .tell(
            new GroupCall.Answers(
                List.of(new GroupCall.Answer(read.ids().get(0), 3, Bytes.EMPTY))));
    assertEquals(3, answer.join().index());
  }

  @Test
  void repeatsUnansweredCallsAtTheNewLeaderAtOnce() {
    var router = router(USUAL);
    var repeatable = call(router, LocalCall.Kind.PROPOSE, "x");
    GroupCall.Propose first = a.expectMessageClass(GroupCall.Propose.class);
    var once = call(router, LocalCall.Kind.PROPOSE_ONCE, "y");
    a.expectMessageClass(GroupCall.Propose.class);

    router.tell(new GroupRouter.LeaderChanged(B));
    GroupCall.Propose again = b.expectMessageClass(GroupCall.Propose.class);
    assertEquals(first.commands(), again.commands(), "only the repeatable call is repeated");
    again.replyTo().tell(new GroupCall.Overloaded(ids(again), "too much"));
    assertEquals(Reason.OUTCOME_UNKNOWN, reasonOf(repeatable));
    assertFalse(once.isDone());
  }

  @Test
  void staysWithTheNewLeaderWhenCallsToTheOldOneTimeOut() {
    var router = router(FAST_RETRIES);
    var once = call(router, LocalCall.Kind.PROPOSE_ONCE, "x");
    a.expectMessageClass(GroupCall.Propose.class);
    router.tell(new GroupRouter.LeaderChanged(B));
    assertEquals(Reason.OUTCOME_UNKNOWN, reasonOf(once));
    var next = call(router, LocalCall.Kind.PROPOSE_ONCE, "y");
    b.expectMessageClass(GroupCall.Propose.class);
    assertEquals(Reason.OUTCOME_UNKNOWN, reasonOf(next));
  }

  @Test
  void reportsAnUnknownOutcomeForAnUnansweredCommand() {
    var answer = new LocalCall(LocalCall.Kind.PROPOSE, 0, Bytes.utf8("x"));
    router(USUAL).tell(answer);
    a.expectMessageClass(GroupCall.Propose.class);
    var _ = OpenCalls.get(kit.system()).open(answer, Duration.ZERO); // fires the time-out
    assertEquals(Reason.OUTCOME_UNKNOWN, reasonOf(answer));
  }

  @Test
  void reportsUnavailableWhenNoReplicaIsKnown() {
    var router = router(SHORT_TIMEOUT);
    known.clear();
    assertEquals(Reason.UNAVAILABLE, reasonOf(call(router, LocalCall.Kind.PROPOSE, "x")));
  }

  @Test
  void refusesAllCallsButQueriesWhenReadOnly() {
    var router = router(USUAL);
    refusal.set(Optional.of("read-only: 1 of 3 peers in reach"));
    assertEquals(Reason.UNAVAILABLE, reasonOf(call(router, LocalCall.Kind.PROPOSE, "x")));
    assertEquals(Reason.UNAVAILABLE, reasonOf(call(router, LocalCall.Kind.READ, "")));
    var query = call(router, LocalCall.Kind.QUERY, "q");
    a.expectMessageClass(GroupCall.Query.class);
    assertFalse(query.isDone());
  }

  @Test
  void refusesMoreCallsThanMayWait() {
    var router = router(settings(NEVER_MILLIS, NEVER_MILLIS, 1));
    var first = call(router, LocalCall.Kind.PROPOSE, "first");
    var second = call(router, LocalCall.Kind.PROPOSE, "second");
    assertEquals(Reason.OVERLOADED, reasonOf(second));
    assertFalse(first.isDone());
  }

  @Test
  void reportsAnUnknownOutcomeIfAnyAttemptMayHaveTakenEffect() {
    var answer = call(router(USUAL), LocalCall.Kind.PROPOSE, "x");
    GroupCall.Propose first = a.expectMessageClass(GroupCall.Propose.class);
    first.replyTo().tell(new GroupCall.Unknown(ids(first)));
    GroupCall.Propose second = a.expectMessageClass(GroupCall.Propose.class);
    second.replyTo().tell(new GroupCall.Overloaded(ids(second), "too much"));
    assertEquals(Reason.OUTCOME_UNKNOWN, reasonOf(answer));
  }

  @Test
  void doesNotRepeatACommandWithAnUnknownOutcomeIfTheCallerForbidsIt() {
    var router = router(USUAL);
    var answer = call(router, LocalCall.Kind.PROPOSE_ONCE, "x");
    GroupCall.Propose first = a.expectMessageClass(GroupCall.Propose.class);
    first.replyTo().tell(new GroupCall.NotLeader(ids(first), Optional.of(B)));
    GroupCall.Propose second = b.expectMessageClass(GroupCall.Propose.class);
    assertEquals(first.commands(), second.commands(), "a refused call is sent again");
    second.replyTo().tell(new GroupCall.Unknown(ids(second)));
    assertEquals(Reason.OUTCOME_UNKNOWN, reasonOf(answer));
    a.expectNoMessage();
    b.expectNoMessage();
  }

  @Test
  void doesNotRepeatAnUnansweredCommandIfTheCallerForbidsIt() {
    var router = router(FAST_RETRIES);
    var answer = call(router, LocalCall.Kind.PROPOSE_ONCE, "x");
    a.expectMessageClass(GroupCall.Propose.class);
    assertEquals(Reason.OUTCOME_UNKNOWN, reasonOf(answer));
    b.expectNoMessage();
  }

  @Test
  void endsWaitingCallsWhenTheActorSystemEnds() {
    var router = router(USUAL);
    var read = call(router, LocalCall.Kind.READ, "");
    a.expectMessageClass(GroupCall.Read.class);
    var sent = call(router, LocalCall.Kind.PROPOSE, "x");
    a.expectMessageClass(GroupCall.Propose.class);
    known.clear();
    var unsent = call(router, LocalCall.Kind.PROPOSE, "y");
    kit.shutdownTestKit();
    assertEquals(Reason.UNAVAILABLE, reasonOf(read));
    assertEquals(Reason.OUTCOME_UNKNOWN, reasonOf(sent));
    assertEquals(Reason.UNAVAILABLE, reasonOf(unsent));
  }

  @Test
  void endsCallsToAStoppedRouterInTime() {
    var router = router(SHORT_TIMEOUT);
    kit.stop(router);
    assertEquals(Reason.UNAVAILABLE, reasonOf(call(router, LocalCall.Kind.PROPOSE, "x")));
  }

  private static CallSettings settings(long timeoutMillis, long retryAfterMillis, int maxPending) {
    return new CallSettings(
        Duration.ofMillis(timeoutMillis),
        Duration.ofMillis(retryAfterMillis),
        Duration.ofMillis(10),
        maxPending,
        1 << 20);
  }

  private ActorRef<GroupRouter.Command> router(CallSettings settings) {
    known.put(A, a.ref());
    known.put(B, b.ref());
    this.settings = settings;
    return kit.spawn(
        GroupRouter.create(
            new GroupRouter.Group(
                GroupId.META,
                new GroupRouter.Replicas(List.of(A, B), Optional.of(A)),
                id -> Optional.ofNullable(known.get(id)).map(replica -> replica::tell),
                refusal::get),
            settings));
  }

  private LocalCall call(ActorRef<GroupRouter.Command> router, LocalCall.Kind kind, String text) {
    LocalCall call =
        OpenCalls.get(kit.system())
            .open(new LocalCall(kind, 0, Bytes.utf8(text)), settings.timeout());
    router.tell(call);
    return call;
  }

  private static List<Long> ids(GroupCall.Propose propose) {
    return propose.commands().stream().map(GroupCall.Command::id).toList();
  }

  private static Reason reasonOf(LocalCall answer) {
    var failure = assertThrows(CompletionException.class, answer::join);
    return assertInstanceOf(ReplicatedLogException.class, failure.getCause()).reason();
  }
}
