package dev.mesh.protocols.decision;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Ring;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * One peer's knowledge of a decision that is reached by {@link GossipVoting}. Peers spread their
 * tallies, and merge those of others.
 *
 * @param tellers for each voter, in order, the only peer that may accept the voter's vote
 * @param closesAtMillis when counting ends: the deadline plus the time that gossip needs to reach
 *     all peers (the spreading time)
 * @param forwarded the votes that this peer has received and forwards, because another peer is
 *     their teller
 */
public record Tally(
    Decision decision, List<PeerId> tellers, long closesAtMillis, Map<String, Boolean> forwarded) {
  /** How long a decision is kept after counting has ended. */
  static final long RETENTION_MILLIS = 600_000;

  /**
   * Returns the first tally of a motion. A voter that is a peer is its own teller. The teller of an
   * agent is the peer that owns the agent's name on the hash ring.
   *
   * @param peers all registered peers
   * @param ring the peers that can be tellers for agents; at least one
   */
  public static Tally open(Motion motion, Set<PeerId> peers, Ring ring, long spreadingMillis) {
    List<PeerId> tellers =
        motion.voters().stream()
            .map(voter ->
                peers.stream()
                    .filter(peer -> peer.value().equals(voter))
                    .findFirst()
                    .or(() -> ring.owner(voter))
                    .orElseThrow())
            .toList();
    return new Tally(
        Decision.open(motion), tellers, motion.deadlineMillis() + spreadingMillis, Map.of());
  }

  PeerId tellerOf(String voter) {
    return tellers.get(decision.motion().voters().indexOf(voter));
  }

  /**
   * Returns whether a teller still accepts a forwarded vote. After the deadline, a vote has half
   * the spreading time to reach its teller.
   */
  boolean acceptsForwardedVotes(long nowMillis) {
    return nowMillis < (decision.motion().deadlineMillis() + closesAtMillis) / 2;
  }

  /** Returns whether the retention period is over, after which peers drop this tally. */
  public boolean isObsolete(long nowMillis) {
    return nowMillis >= closesAtMillis + RETENTION_MILLIS;
  }

  Tally with(Decision next) {
    return new Tally(next, tellers, closesAtMillis, forwarded);
  }

  Tally forwarding(String voter, boolean approves) {
    Map<String, Boolean> all = new TreeMap<>(forwarded);
    all.putIfAbsent(voter, approves);
    return new Tally(decision, tellers, closesAtMillis, all);
  }

  public Bytes toBytes() {
    BinaryWriter out = new BinaryWriter(512);
    decision.writeTo(out);
    tellers.forEach(teller -> out.text(teller.value()));
    Decision.writeVotes(decision.motion(), forwarded, out.i64(closesAtMillis));
    return out.done();
  }

  public static Tally fromBytes(Bytes bytes) {
    BinaryReader in = new BinaryReader(bytes);
    Decision decision = Decision.readFrom(in);
    List<PeerId> tellers =
        decision.motion().voters().stream().map(voter -> new PeerId(in.text())).toList();
    return new Tally(decision, tellers, in.i64(), Decision.readVotes(decision.motion(), in));
  }
}
