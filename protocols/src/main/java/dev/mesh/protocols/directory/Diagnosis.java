package dev.mesh.protocols.directory;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.Plural;
import dev.mesh.protocols.Quorum;
import dev.mesh.protocols.ShellWords;
import dev.mesh.protocols.directory.Directory.PeerStatus;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The health of a mesh, as {@code mesh status} shows it: what is wrong, what to do about it, and
 * whether an operator can safely stop one more peer, for example to restart or upgrade it.
 *
 * @param problems what is wrong now; empty if the mesh is healthy
 * @param warnings what may become a problem soon
 * @param stopRisk why stopping one more peer could interrupt the mesh; empty if any peer may be
 *     stopped
 * @param shards for each peer that has answered, the number of its shards by type
 * @param stalls those problems that keep a ledger from making progress, by the ledger's number
 */
public record Diagnosis(
    Status status,
    List<Finding> problems,
    List<Finding> warnings,
    Optional<String> stopRisk,
    Map<PeerId, Map<String, Integer>> shards,
    Map<Integer, Finding> stalls) {
  /** The maximum number of groups that a finding lists. */
  private static final int MAX_LISTED = 5;

  public Diagnosis {
    problems = List.copyOf(problems);
    warnings = List.copyOf(warnings);
    shards = Map.copyOf(shards);
    stalls = Map.copyOf(stalls);
  }

  /** Creates the diagnosis of a mesh whose ledgers make progress. */
  public Diagnosis(
      Status status,
      List<Finding> problems,
      List<Finding> warnings,
      Optional<String> stopRisk,
      Map<PeerId, Map<String, Integer>> shards) {
    this(status, problems, warnings, stopRisk, shards, Map.of());
  }

  /** The overall state. */
  public enum Status {
    HEALTHY,
    /** The mesh works, but something is wrong. */
    DEGRADED,
    /** No majority of the peers answers, or group 0 has no leader: the mesh accepts no writes. */
    NO_QUORUM
  }

  /** Something that an operator should know, and what to do about it. */
  public record Finding(String what, String remedy) {}

  /**
   * A peer's report on itself.
   *
   * @param trouble why the peer does not work normally; empty if it does
   * @param warnings what may become a problem soon
   * @param shards the number of shards that the peer hosts, by type
   */
  public record PeerCheck(
      Optional<Finding> trouble, List<Finding> warnings, Map<String, Integer> shards) {
    public PeerCheck {
      warnings = List.copyOf(warnings);
      shards = Map.copyOf(shards);
    }

    public PeerCheck(Optional<Finding> trouble, List<Finding> warnings) {
      this(trouble, warnings, Map.of());
    }
  }

  /**
   * The combined reports of a group's replicas.
   *
   * @param upToDate the voters that answer and have all, or nearly all, of the leader's log
   * @param unreadable the voters whose replicas are damaged and do not take part in the group
   * @param hasStoppedReplica whether a replica with sound data has stopped. The caller reports
   *     that, in place of a missing leader or copy
   */
  public record GroupCheck(
      GroupId group,
      Optional<PeerId> leader,
      Set<PeerId> voters,
      Set<PeerId> upToDate,
      Set<PeerId> unreadable,
      boolean hasStoppedReplica) {
    public GroupCheck {
      voters = Set.copyOf(voters);
      upToDate = Set.copyOf(upToDate);
      unreadable = Set.copyOf(unreadable);
    }

    /**
     * Returns whether too few replicas are intact to elect a leader. Only a leader can replace the
     * damaged ones.
     */
    boolean cannotRepairItself() {
      return !Quorum.isMajority(voters.size() - unreadable.size(), voters.size());
    }
  }

  /**
   * Diagnoses a mesh.
   *
   * @param peerChecks the reports of the peers that have answered. Only registered peers count
   *     towards the majority
   * @param groups the reports of all groups
   */
  public static Diagnosis of(
      Directory directory, Map<PeerId, PeerCheck> peerChecks, Collection<GroupCheck> groups) {
    SortedMap<PeerId, PeerCheck> answers = new TreeMap<>(peerChecks);
    answers.keySet().retainAll(directory.peers().keySet());
    boolean hasQuorum =
        Quorum.isMajority(answers.size(), directory.peers().size())
            && groups.stream()
                .anyMatch(it -> it.group().equals(GroupId.META) && it.leader().isPresent());
    List<Finding> problems = new ArrayList<>(peerProblems(directory, answers, hasQuorum));
    problems.addAll(unregistered(directory, peerChecks.keySet()));
    problems.addAll(groupProblems(directory, answers.keySet(), groups));
    Status statusWithQuorum = problems.isEmpty() ? Status.HEALTHY : Status.DEGRADED;
    return new Diagnosis(
        hasQuorum ? statusWithQuorum : Status.NO_QUORUM,
        problems,
        answers.values().stream().flatMap(it -> it.warnings().stream()).toList(),
        stopRisk(directory, answers, groups),
        answers.entrySet().stream()
            .collect(Collectors.toMap(Map.Entry::getKey, it -> it.getValue().shards())));
  }

  /** Returns the same diagnosis with more warnings. */
  public Diagnosis with(List<Finding> moreWarnings) {
    List<Finding> all = new ArrayList<>(warnings);
    all.addAll(moreWarnings);
    return new Diagnosis(status, problems, all, stopRisk, shards, stalls);
  }

  /**
   * Returns the same diagnosis with problems that come first, because they may cause the others.
   */
  public Diagnosis withCauses(List<Finding> causes, Map<Integer, Finding> ledgerStalls) {
    List<Finding> all =
        Stream.of(causes, new TreeMap<>(ledgerStalls).values(), problems)
            .flatMap(Collection::stream)
            .distinct()
            .toList();
    boolean isDegraded = status == Status.HEALTHY && !all.isEmpty();
    return new Diagnosis(
        isDegraded ? Status.DEGRADED : status, all, warnings, stopRisk, shards, ledgerStalls);
  }

  private static List<Finding> peerProblems(
      Directory directory, Map<PeerId, PeerCheck> answers, boolean hasQuorum) {
    List<Finding> problems = new ArrayList<>();
    directory
        .peers()
        .forEach((peer, entry) -> {
          PeerCheck answer = answers.get(peer);
          if (answer == null) {
            problems.add(
                new Finding(
                    "%s does not answer".formatted(peer),
                    "start it again; if its machine will never return: mesh %s %s"
                        .formatted(hasQuorum ? "leave" : "forget", peer)));
          } else {
            answer.trouble().ifPresent(problems::add);
          }
          statusProblem(directory, peer, entry.state()).ifPresent(problems::add);
        });
    return problems;
  }

  private static List<Finding> unregistered(Directory directory, Set<PeerId> answering) {
    return answering.stream()
        .filter(peer -> !directory.peers().containsKey(peer))
        .sorted()
        .map(peer ->
            new Finding(
                "%s is not registered in the mesh".formatted(peer),
                "wait while the peer joins; after a few minutes, read the peer's log"))
        .toList();
  }

  private static Optional<Finding> statusProblem(
      Directory directory, PeerId peer, PeerStatus status) {
    return switch (status) {
      case ACTIVE -> Optional.empty();
      case DRAINING ->
          Optional.of(
              new Finding(
                  "%s is drained and gets no new tasks".formatted(peer),
                  "to end that: mesh drain --undo " + ShellWords.operand(peer.value())));
      case LEAVING ->
          Optional.of(
              new Finding(
                  "%s leaves the mesh and still holds %s"
                      .formatted(peer, Plural.of(directory.groupsOf(peer).size(), "Raft group")),
                  "wait until other peers have copies"));
    };
  }

  private static List<Finding> groupProblems(
      Directory directory, Set<PeerId> answering, Collection<GroupCheck> groups) {
    List<Finding> problems = new ArrayList<>();
    List<GroupCheck> damaged = groups.stream().filter(GroupCheck::cannotRepairItself).toList();
    if (!damaged.isEmpty()) {
      problems.add(damageProblem(damaged));
    }
    List<GroupCheck> unexplained = groups.stream().filter(it -> !it.hasStoppedReplica()).toList();
    List<GroupCheck> leaderless =
        unexplained.stream()
            .filter(it -> it.leader().isEmpty() && !it.cannotRepairItself())
            .toList();
    if (!leaderless.isEmpty()) {
      problems.add(
          new Finding(
              listed(leaderless) + " no leader, so writes fail there",
              remedy(
                  leaderless,
                  answering,
                  "wait a few seconds for the election; a state machine's group also needs its"
                      + " applications to register the machine")));
    }
    int peers = directory.ringZones().size();
    List<GroupCheck> incomplete =
        unexplained.stream()
            .filter(it ->
                it.leader().isPresent()
                    && it.upToDate().size() < directory.replicasOf(it.group(), peers))
            .toList();
    if (!incomplete.isEmpty()) {
      problems.add(
          new Finding(
              listed(incomplete) + " too few complete copies",
              remedy(incomplete, answering, "wait until the missing copies are made")));
    }
    return problems;
  }

  /**
   * Reports groups whose intact copies cannot elect a leader. An operator has to give up the
   * damaged copies.
   */
  private static Finding damageProblem(List<GroupCheck> damaged) {
    Set<PeerId> peers = new TreeSet<>();
    damaged.forEach(group -> peers.addAll(group.unreadable()));
    String names = peers.stream().map(PeerId::value).collect(Collectors.joining(" "));
    return new Finding(
        "%s no majority of readable copies, so writes fail there; the copies of %s are damaged"
            .formatted(listed(damaged), peers),
        "stop %s; then at another peer: mesh forget %s%s; then start with new, empty data folders"
            .formatted(names, names.matches("(.* )?-.*") ? "-- " : "", names));
  }

  /** Returns, for example, "Raft groups 0, 1 have" or "Raft group 3 has". */
  private static String listed(List<GroupCheck> groups) {
    String numbers =
        groups.stream()
            .limit(MAX_LISTED)
            .map(it -> Integer.toString(it.group().value()))
            .collect(Collectors.joining(", "));
    String more =
        groups.size() > MAX_LISTED ? " and %d more".formatted(groups.size() - MAX_LISTED) : "";
    return groups.size() == 1
        ? "Raft group %s has".formatted(numbers)
        : "Raft groups %s%s have".formatted(numbers, more);
  }

  /**
   * Returns the advice to start the voters that do not answer, or {@code otherwise} if all of them
   * answer.
   */
  private static String remedy(List<GroupCheck> groups, Set<PeerId> answering, String otherwise) {
    Set<PeerId> missing = new TreeSet<>();
    groups.forEach(group -> missing.addAll(group.voters()));
    missing.removeAll(answering);
    return missing.isEmpty()
        ? otherwise
        : "start " + missing.stream().map(PeerId::value).collect(Collectors.joining(" and "));
  }

  private static Optional<String> stopRisk(
      Directory directory, Map<PeerId, PeerCheck> answers, Collection<GroupCheck> groups) {
    int all = directory.peers().size();
    int left = answers.size() - 1;
    if (all == 1) {
      return Optional.of("it is the only peer");
    } else if (!Quorum.isMajority(left, all)) {
      return Optional.of(
          "%d of %d peers would be left, and %d are needed"
              .formatted(left, all, Quorum.majority(all)));
    }
    return answers.values().stream()
        .flatMap(answer -> answer.trouble().stream())
        .map(Finding::what)
        .findFirst()
        .or(() -> groups.stream().flatMap(group -> stopRisk(group).stream()).findFirst());
  }

  private static Optional<String> stopRisk(GroupCheck group) {
    int left = group.upToDate().size() - 1;
    int voters = group.voters().size();
    if (group.leader().isEmpty()) {
      return Optional.of(group.group().describe() + " has no leader");
    }
    return Quorum.isMajority(left, voters)
        ? Optional.empty()
        : Optional.of(
            "%s would have %d of %s left, and needs %d"
                .formatted(
                    group.group().describe(),
                    left,
                    Plural.of(voters, "copy", "copies"),
                    Quorum.majority(voters)));
  }
}
