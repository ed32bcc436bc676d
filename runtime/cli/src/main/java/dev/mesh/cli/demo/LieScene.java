package dev.mesh.cli.demo;

import static dev.mesh.cli.demo.Story.await;
import static dev.mesh.cli.demo.Story.awaitValue;
import static dev.mesh.cli.demo.Story.check;
import static java.util.stream.Collectors.toMap;

import com.typesafe.config.ConfigUtil;
import dev.mesh.cli.client.LocalMesh;
import dev.mesh.cli.client.Ports;
import dev.mesh.cli.client.Table;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteDecisions;
import dev.mesh.client.Reply;
import dev.mesh.client.operator.GroupInfo;
import dev.mesh.client.operator.RemoteOperator;
import dev.mesh.pbft.link.SigningKey;
import dev.mesh.pbft.link.TrustList;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.decision.Decision;
import dev.mesh.protocols.decision.DecisionAnswer;
import dev.mesh.protocols.decision.Motion;
import dev.mesh.wire.DecisionJson;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * {@code mesh demo --lie}: a {@link Liar} takes the place of the primary of four peers, and the
 * other three outvote it.
 */
final class LieScene implements Scene {
  private static final int PEERS = 4;
  private static final String MESH = "demo";
  private static final String GROUP = "mesh/pbft-decisions";
  private static final String QUESTION = "Pay a million to a stranger?";
  private static final List<String> OFFENCES = List.of("equivocation", "forgery");

  /** The long time-outs let the evidence replace the primary, and not a slow machine. */
  private static final String SETTINGS =
      """
      mesh.name = %s
      mesh.pbft.trust-list = %s
      mesh.pbft.view-change-timeout = 10s
      mesh.replication.call-timeout = 1m
      """;

  record Facts(
      String liar, int falseReplies, List<String> evidence, String newPrimary, String outcome) {}

  private final List<String> trustList = new ArrayList<>();

  @Override
  public LocalMesh prepare(Path folder) {
    Path file = folder.resolve("trust-list");
    String settings = SETTINGS.formatted(MESH, ConfigUtil.quoteString(file.toString()));
    LocalMesh mesh = Scene.peers(LocalMesh.upCommand(), folder, PEERS, settings);
    for (int i = 0; i < PEERS; i++) {
      SigningKey key = SigningKey.in(mesh.dataFolder(i));
      trustList.add(TrustList.line(mesh.name(i), "127.0.0.1:" + Ports.free(), key.publicKey()));
    }
    try {
      Files.write(file, trustList);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write the trust list " + file, e);
    }
    return mesh;
  }

  @Override
  public Facts play(LocalMesh mesh, Story story) {
    List<String> names = new ArrayList<>();
    Map<String, MeshClient> honest = new TreeMap<>();
    for (int i = 0; i < PEERS; i++) {
      names.add(mesh.name(i));
      honest.put(mesh.name(i), Story.clientOf(mesh.urls().get(i)));
    }
    MeshClient first = honest.get(names.get(0));
    awaitGroup("all replicas vote", first, it -> it.tolerates().orElse(0L) == 1);
    DecisionJson.Decision open = propose(first);
    GroupInfo group = awaitGroup("pBFT has a primary", first, it -> it.primary().isPresent());
    String name = group.primary().orElseThrow();
    story.tell(
        """
        The peers form a pBFT group, whose primary %s orders all requests. They must decide: %s
        An intruder kills %s, and speaks with its key. The other three vote no.\
        """
            .formatted(name, QUESTION, name));
    honest.remove(name);
    mesh.kill(names.indexOf(name));
    SigningKey key = SigningKey.in(mesh.dataFolder(names.indexOf(name)));
    TrustList list = TrustList.parse(String.join("\n", trustList));
    try (Liar liar = new Liar(list, MESH, GROUP, group.view().orElseThrow(), key, approval(open))) {
      await("the replicas report to the liar", liar::isConnected);
      return outvote(liar, name, open.id(), honest, story);
    }
  }

  private static Facts outvote(
      Liar liar, String name, String id, Map<String, MeshClient> honest, Story story) {
    Table answers = new Table("voter", "vote", "the decision is then");
    honest.forEach((voter, peer) -> answers.row(voter, "no", text(voteNo(id, voter, peer))));
    check(liar.falseReplies() > 0, "no request has reached the liar");
    story.tell(
        """
        The liar replies "approved by all" to each vote that it gets, and gives the replicas contradictory orders.
        A peer believes only an answer that two replicas give:\
        """);
    story.show(answers);

    List<GroupInfo.Evidence> evidence = List.of();
    for (MeshClient peer : honest.values()) {
      evidence = awaitEvidence(peer, name);
    }
    story.tell("Each of the three has verified this evidence (mesh consensus evidence):");
    Table offences = new Table("accused", "offence", "detail");
    evidence.forEach(it -> offences.row(it.accused(), it.kind(), it.detail()));
    story.show(offences);

    MeshClient any = honest.values().iterator().next();
    String primary =
        awaitGroup("pBFT has a primary", any, it -> it.primary().isPresent())
            .primary()
            .orElseThrow();
    check(!primary.equals(name), "the liar is still the primary");
    Map<String, Boolean> votes = honest.keySet().stream().collect(toMap(it -> it, it -> false));
    honest.forEach((voter, peer) -> checkRejected(id, voter, peer, votes));
    story.tell(
        "They have made %s their primary, and all three read the same outcome: rejected, by 3 votes to 0."
            .formatted(primary));
    return new Facts(name, liar.falseReplies(), OFFENCES, primary, text(Decision.Status.REJECTED));
  }

  private static DecisionJson.Decision propose(MeshClient peer) {
    DecisionJson.Proposal proposal =
        new DecisionJson.Proposal(
            Optional.empty(),
            Optional.empty(),
            Bytes.utf8(QUESTION),
            List.of(),
            Optional.empty(),
            Optional.of("1h"),
            Optional.of(GroupInfo.PBFT));
    return new RemoteDecisions(peer).propose(proposal).value();
  }

  /** Returns the answer that a replica would give if all voters had approved. */
  private static Bytes approval(DecisionJson.Decision open) {
    long now = open.proposed().toEpochMilli();
    long deadline = open.deadline().toEpochMilli();
    Motion motion =
        new Motion(
            open.id(), open.type(), open.body(), open.voters(), open.threshold(), now, deadline);
    Map<String, Boolean> votes = open.voters().stream().collect(toMap(it -> it, it -> true));
    return new DecisionAnswer.Found(
            new Decision(motion, votes, Decision.Status.APPROVED, now, Optional.empty()))
        .toBytes();
  }

  private static Decision.Status voteNo(String id, String voter, MeshClient peer) {
    Decision.Status status =
        new RemoteDecisions(peer).vote(id, Optional.of(voter), false).value().status();
    check(status != Decision.Status.APPROVED, voter + " has believed the liar");
    return status;
  }

  private static void checkRejected(
      String id, String name, MeshClient peer, Map<String, Boolean> votes) {
    DecisionJson.Decision read = new RemoteDecisions(peer).await(id, Duration.ZERO).value();
    check(
        read.status() == Decision.Status.REJECTED && read.votes().equals(votes),
        "%s reads %s, with the votes %s".formatted(name, text(read.status()), read.votes()));
  }

  /** Waits until a peer has verified both offences of the liar, and none of another replica. */
  static List<GroupInfo.Evidence> awaitEvidence(MeshClient peer, String liar) {
    return awaitValue(
        "each peer has verified the offences " + OFFENCES,
        () -> {
          List<GroupInfo.Evidence> all =
              new RemoteOperator(peer)
                  .evidence().stream()
                      .map(Reply::value)
                      .filter(GroupInfo.Evidence::verified)
                      .sorted(Comparator.comparing(GroupInfo.Evidence::kind))
                      .toList();
          all.forEach(it -> check(it.accused().equals(liar), "an honest peer is accused: " + it));
          return Optional.of(all)
              .filter(
                  it -> it.stream().map(GroupInfo.Evidence::kind).toList().containsAll(OFFENCES));
        });
  }

  private static GroupInfo awaitGroup(String what, MeshClient peer, Predicate<GroupInfo> holds) {
    return awaitValue(
        what,
        () ->
            new RemoteOperator(peer)
                .groups().stream()
                    .map(Reply::value)
                    .filter(it -> it.name().equals(Optional.of(GROUP)) && holds.test(it))
                    .findAny());
  }

  private static String text(Decision.Status status) {
    return status.name().toLowerCase(Locale.ROOT);
  }
}
