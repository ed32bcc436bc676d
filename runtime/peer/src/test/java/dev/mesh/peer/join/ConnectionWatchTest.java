package dev.mesh.peer.join;

import static dev.mesh.testing.Patience.SOON;
import static org.apache.pekko.actor.ActorRef.noSender;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.ConfigFactory;
import dev.mesh.groups.link.PeerActor;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.peer.join.JoinActor.Misaddressed;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.ActorIdentity;
import org.apache.pekko.actor.ActorSelection;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.Identify;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.io.Dns;
import org.apache.pekko.io.SimpleDnsCache;
import org.apache.pekko.io.dns.ARecord;
import org.apache.pekko.io.dns.CachePolicy;
import org.apache.pekko.io.dns.DnsProtocol;
import org.apache.pekko.io.dns.ResourceRecord;
import org.apache.pekko.remote.RemoteWatcher;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import scala.Tuple2;
import scala.jdk.javaapi.CollectionConverters;

/**
 * The name "right" still points to the IP address of "wrong", when "right" calls "caller". So the
 * caller's handshake is complete, and Pekko alone would keep the misdirected connections for ever.
 */
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs a second loopback address")
class ConnectionWatchTest {
  private static final Duration INTERVAL = Duration.ofMillis(100);
  private static final String WRONG_IP = "127.0.0.1";
  private static final String RIGHT_IP = "127.0.0.2";

  private final List<ActorTestKit> kits = new ArrayList<>();
  private final ActorTestKit caller = start("127.0.0.1", "127.0.0.1", 0);
  private final ActorTestKit wrong = start("wrong.invalid", WRONG_IP, 0);
  private final ActorTestKit right =
      start("right.invalid", RIGHT_IP, wrong.system().address().getPort().orElseThrow());
  private final Address rightAddress = right.system().address();
  private final ArteryConnections connections = ArteryConnections.of(caller.system()).orElseThrow();

  @BeforeEach
  void misdirectTheCallerAndThenCorrectTheName() {
    publish("wrong.invalid", WRONG_IP);
    publish("right.invalid", WRONG_IP);
    TestProbe<Misaddressed> dropped = wrong.createTestProbe();
    Adapter.toClassic(wrong.system())
        .eventStream()
        .subscribe(Adapter.toClassic(dropped.ref()), Misaddressed.class);
    select(right, caller.system().address()).tell(new Identify(0), noSender());
    await().until(() -> connections.hasHandshake(rightAddress));
    select(caller, rightAddress).tell(new Identify(0), noSender());
    for (int stream = 0; stream < 2; stream++) {
      assertEquals(rightAddress, dropped.receiveMessage(SOON).called());
    }
    publish("right.invalid", RIGHT_IP);
  }

  @AfterEach
  void stop() {
    kits.forEach(kit -> kit.system().terminate());
    kits.forEach(ActorTestKit::shutdownTestKit);
  }

  @Test
  void followsANameThatHasMoved() {
    caller
        .spawn(ConnectionWatch.create(connections, INTERVAL))
        .tell(new ConnectionWatch.LookedUp(rightAddress, Set.of(ip(WRONG_IP))));

    awaitAnswersOnBothStreams();
  }

  /** The watch starts after the name has moved, so its look-ups show no change. */
  @Test
  void replacesConnectionsThatAnotherPeerReports() {
    startJoinActor(wrong);
    startJoinActor(caller);

    awaitAnswersOnBothStreams();
  }

  /** Pekko sends its heartbeats on the control stream, and other messages on the ordinary one. */
  private void awaitAnswersOnBothStreams() {
    Set<Class<?>> answers = ConcurrentHashMap.newKeySet();
    var replyTo =
        Adapter.toClassic(
            caller.spawn(
                Behaviors.receiveMessage(answer -> {
                  answers.add(answer.getClass());
                  return Behaviors.same();
                })));
    await()
        .until(() -> {
          select(caller, rightAddress).tell(new Identify(0), replyTo);
          select(caller, rightAddress).tell(RemoteWatcher.ArteryHeartbeat$.MODULE$, replyTo);
          return answers.containsAll(
              Set.of(ActorIdentity.class, RemoteWatcher.ArteryHeartbeatRsp.class));
        });
  }

  private static ActorSelection select(ActorTestKit from, Address to) {
    return Adapter.toClassic(from.system()).actorSelection(to + "/system/remote-watcher");
  }

  private static void startJoinActor(ActorTestKit kit) {
    JoinActor.Environment environment =
        new JoinActor.Environment(
            new JoinCheck(kit.system(), false), INTERVAL, status -> {}, why -> {});
    Behavior<Void> guardian =
        Behaviors.setup(context -> {
          context.spawn(JoinActor.create(environment), PeerActor.JOIN.path());
          return Behaviors.empty();
        });
    kit.system().systemActorOf(guardian, PeerRefs.guardian(1), Props.empty());
  }

  /** Puts a name into the caller's cache, so that no name server is asked. */
  private void publish(String name, String ip) {
    ResourceRecord record =
        new ARecord(name, CachePolicy.Ttl$.MODULE$.effectivelyForever(), ip(ip));
    ((SimpleDnsCache) Dns.get(caller.system()).cache())
        .put(
            new Tuple2<>(name, DnsProtocol.resolve(name).requestType()),
            new DnsProtocol.Resolved(
                name,
                CollectionConverters.asScala(List.of(record)).toList(),
                CollectionConverters.asScala(List.<ResourceRecord>of()).toList()),
            CachePolicy.Forever$.MODULE$);
  }

  private static InetAddress ip(String text) {
    return NetUtil.createInetAddressFromIpAddressString(text);
  }

  private ActorTestKit start(String name, String ip, int port) {
    String settings =
        """
        pekko.actor.provider = cluster
        pekko.cluster.jmx.enabled = off
        pekko.remote.artery {
          canonical { hostname = "%s", port = %d }
          bind.hostname = "%s"
          advanced.inject-handshake-interval = 200ms
          advanced.outbound-restart-backoff = 50ms
          advanced.shutdown-flush-timeout = 50ms
        }
        """
            .formatted(name, port, ip);
    ActorTestKit kit =
        ActorTestKit.create(
            "mesh", ConfigFactory.parseString(settings).withFallback(ConfigFactory.load()));
    kits.add(kit);
    return kit;
  }
}
