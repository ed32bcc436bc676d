package dev.mesh.protocols.gossip;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.gossip.GossipMessage.Branches;
import dev.mesh.protocols.gossip.GossipMessage.Bucket;
import dev.mesh.protocols.gossip.GossipMessage.Buckets;
import dev.mesh.protocols.gossip.GossipMessage.Digest;
import dev.mesh.protocols.gossip.GossipMessage.Request;
import dev.mesh.protocols.gossip.GossipMessage.Summary;
import dev.mesh.protocols.gossip.GossipMessage.Updates;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Compares the states of two peers and exchanges what differs. The two peers descend their hash
 * trees together, so equal states cost one small message:
 *
 * <ol>
 *   <li>One peer sends the hashes of its two trees ({@link Summary}).
 *   <li>Where the hashes differ, the peers answer each other with the hashes of the level below
 *       ({@link Branches}) until few items are left.
 *   <li>Then one peer lists the versions of its items ({@link Buckets}). The other peer sends the
 *       items for which it has a newer version ({@link Updates}), and requests those that it lacks
 *       or has in an older version ({@link Request}).
 * </ol>
 */
final class AntiEntropy {
  private final PeerId self;
  private final GossipState state;
  private final int maxMessageBytes;

  AntiEntropy(PeerId self, GossipState state, int maxMessageBytes) {
    this.self = self;
    this.state = state;
    this.maxMessageBytes = maxMessageBytes;
  }

  /** Returns the message that starts a comparison. */
  GossipMessage summary() {
    return new Summary(self, state.facts().hash(), state.entries().tree().hash());
  }

  /** Returns the answers to any message of a comparison; none if nothing differs. */
  List<GossipMessage> answer(GossipMessage message) {
    return switch (message) {
      case Summary it -> {
        List<GossipMessage> answers = new ArrayList<>();
        answers.addAll(compareRoots(GossipTree.PEERS, it.peers()));
        answers.addAll(compareRoots(GossipTree.ENTRIES, it.entries()));
        yield answers;
      }
      case Branches it -> {
        HashTree<?> ours = state.tree(it.tree());
        List<HashPrefix> differing = new ArrayList<>();
        it.branches().forEach(theirs -> differing.addAll(TreeComparison.differing(ours, theirs)));
        yield describe(it.tree(), differing);
      }
      case Buckets it -> compareVersions(it.tree(), it.buckets());
      case Request it -> {
        List<GossipItem> requested = new ArrayList<>();
        it.names().forEach(name -> state.newest(it.tree(), name).ifPresent(requested::add));
        yield updates(requested, false);
      }
      default -> throw new IllegalArgumentException("unknown message " + message);
    };
  }

  /** Returns messages that carry the items, split to the allowed size. */
  List<GossipMessage> updates(List<GossipItem> items, boolean isRumour) {
    return TreeComparison.split(items, GossipItem::weight, maxMessageBytes).stream()
        .<GossipMessage>map(part -> Updates.of(self, isRumour, part))
        .toList();
  }

  private List<GossipMessage> compareRoots(GossipTree tree, long theirHash) {
    return state.tree(tree).hash() == theirHash
        ? List.of()
        : describe(tree, List.of(HashPrefix.ROOT));
  }

  private List<GossipMessage> describe(GossipTree tree, List<HashPrefix> differing) {
    return TreeComparison.describe(self, tree, state.tree(tree), differing, maxMessageBytes);
  }

  private List<GossipMessage> compareVersions(GossipTree tree, List<Bucket> buckets) {
    List<GossipItem> newerHere = new ArrayList<>();
    List<String> newerThere = new ArrayList<>();
    for (Bucket bucket : buckets) {
      Set<String> theirNames = new HashSet<>();
      for (Digest theirs : bucket.held()) {
        theirNames.add(theirs.name());
        Optional<? extends GossipItem> ours = state.newest(tree, theirs.name());
        boolean isNewerThere = ours.isEmpty() || theirs.stamp().isNewerThan(ours.get().stamp());
        if (isNewerThere && !isOwnFacts(tree, theirs.name())) {
          newerThere.add(theirs.name());
        }
        ours.filter(our -> our.stamp().isNewerThan(theirs.stamp())).ifPresent(newerHere::add);
      }
      for (GossipItem ours : state.tree(tree).entries(bucket.prefix())) {
        if (!theirNames.contains(ours.name())) {
          newerHere.add(ours);
        }
      }
    }
    List<GossipMessage> answers = new ArrayList<>(updates(newerHere, false));
    TreeComparison.split(newerThere, Request::weight, maxMessageBytes)
        .forEach(part -> answers.add(new Request(self, tree, part)));
    return answers;
  }

  /** Returns whether the item holds this peer's own facts, for which this peer is the authority. */
  private boolean isOwnFacts(GossipTree tree, String name) {
    return tree == GossipTree.PEERS && name.equals(self.value());
  }
}
