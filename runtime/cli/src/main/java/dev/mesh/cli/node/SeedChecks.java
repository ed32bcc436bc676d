package dev.mesh.cli.node;

import com.typesafe.config.Config;
import dev.mesh.groups.link.PeerActor;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.peer.InspectionActor.Probe;
import dev.mesh.peer.InspectionActor.Probed;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.protocols.Plural;
import dev.mesh.protocols.discovery.Hello;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** Compares this machine's clock and settings with those of one seed. */
record SeedChecks(ActorSystem<?> system, String seed) {
  private static final Duration TIMEOUT = Duration.ofSeconds(4);
  private static final long MAX_SKEW_MILLIS = 1000;

  /**
   * Runs the checks. Probes the seed more than once, because the first probe also opens the
   * connections, and may be lost or slow.
   */
  CompletionStage<List<Check>> run() {
    return insist(3, this::ask).thenCompose(first -> ask());
  }

  CompletionStage<List<Check>> runOrReportSilence() {
    String remedy =
        "start the seed; use --secure at both peers or at neither; let the seed connect to port %d here"
            .formatted(system.address().getPort().orElseThrow());
    return run()
        .exceptionally(
            silence -> List.of(Check.of("seed", false, seed + " does not answer", remedy)));
  }

  /** Returns whether the seed answers as a peer of this mesh with another protocol version. */
  CompletionStage<Boolean> isOtherRelease() {
    String meshName = system.settings().config().getString("mesh.name");
    return insist(2, this::probe)
        .thenApply(
            it -> it.meshName().equals(meshName) && it.protocolVersion() != Hello.PROTOCOL_VERSION)
        .exceptionally(silence -> false);
  }

  private <T> CompletionStage<T> insist(int attempts, Supplier<CompletionStage<T>> call) {
    return OpenCalls.get(system)
        .repeat(Duration.ZERO)
        .atMost(attempts)
        .whileFailing(silence -> true, call);
  }

  private CompletionStage<Probed> probe() {
    ActorRef<Probe> forwarder =
        system.systemActorOf(
            Behaviors.receiveMessage(this::forward), "probe-" + UUID.randomUUID(), Props.empty());
    return OpenCalls.get(system).<Probe, Probed>ask(forwarder, Probe::new, TIMEOUT);
  }

  private CompletionStage<List<Check>> ask() {
    long sentMillis = System.currentTimeMillis();
    return probe()
        .thenApply(answer ->
            List.of(
                settings(system.settings().config(), seed, answer),
                clock(seed, sentMillis, answer.nowMillis(), System.currentTimeMillis())));
  }

  private Behavior<Probe> forward(Probe probe) {
    new PeerRefs(system).tellAt(seed, PeerActor.INSPECTION, probe);
    return Behaviors.stopped();
  }

  /**
   * Checks the clock skew. Ignores the part of the difference that the round-trip time can explain.
   */
  static Check clock(String seed, long sentMillis, long theirMillis, long receivedMillis) {
    long skewMillis = Math.max(sentMillis - theirMillis, theirMillis - receivedMillis);
    String found =
        skewMillis > 0
            ? "differs by %d ms".formatted(skewMillis)
            : "agrees within %d ms".formatted(receivedMillis - sentMillis);
    return Check.of(
        "clock",
        skewMillis <= MAX_SKEW_MILLIS,
        "the clock of %s %s".formatted(seed, found),
        "run NTP on both machines, because deadlines and schedules use these clocks");
  }

  private static Check settings(Config own, String seed, Probed theirs) {
    int expect = own.getInt("mesh.expect");
    if (!theirs.meshName().equals(own.getString("mesh.name"))) {
      return Check.of(
          "seed",
          false,
          "%s belongs to the mesh '%s'".formatted(seed, theirs.meshName()),
          "correct --seeds or mesh.name");
    } else if (theirs.protocolVersion() != Hello.PROTOCOL_VERSION) {
      return Check.of(
          "seed",
          false,
          seed + " runs a release with another protocol version",
          "stop all peers of the mesh, then start all with the newer release");
    } else if (theirs.isFounded()) {
      return new Check("expect", seed + " has a mesh already", Optional.empty());
    }
    boolean fits = expect == theirs.expect() || expect == 0 || theirs.expect() == 0;
    return Check.of(
        "expect",
        fits,
        "%s expects %s, and this peer %d"
            .formatted(seed, Plural.of(theirs.expect(), "founder"), expect),
        "give all founders the same --expect");
  }
}
