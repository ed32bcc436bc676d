package dev.mesh.protocols.gossip;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.gossip.GossipMessage.Branch;
import dev.mesh.protocols.gossip.GossipMessage.Bucket;
import dev.mesh.protocols.gossip.GossipMessage.Digest;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToIntFunction;

/**
 * Finds the nodes of a hash tree that differ from another peer's, and describes them to that peer.
 */
final class TreeComparison {
  /**
   * The maximum number of replies of each kind to a single message. Later rounds handle the rest.
   */
  static final int MAX_PARTS = 16;

  private TreeComparison() {}

  /** Returns those children of the node {@code theirs} that differ in our tree. */
  static List<HashPrefix> differing(HashTree<?> ours, Branch theirs) {
    List<HashPrefix> differing = new ArrayList<>();
    for (int digit = 0;
        digit < HashPrefix.WIDTH && theirs.prefix().depth() < HashPrefix.MAX_DEPTH;
        digit++) {
      HashPrefix child = theirs.prefix().child(digit);
      if (ours.hash(child) != theirs.hashes().get(digit)) {
        differing.add(child);
      }
    }
    return differing;
  }

  /**
   * Describes nodes of our tree: a small node by the versions of all its items, and a large node by
   * the hashes of its children.
   */
  static List<GossipMessage> describe(
      PeerId self, GossipTree tree, HashTree<?> ours, List<HashPrefix> nodes, int maxBytes) {
    List<Branch> branches = new ArrayList<>();
    List<Bucket> buckets = new ArrayList<>();
    for (HashPrefix prefix : nodes) {
      if (ours.size(prefix) <= HashTree.LEAF || prefix.depth() == HashPrefix.MAX_DEPTH) {
        buckets.add(new Bucket(prefix, ours.entries(prefix).stream().map(Digest::of).toList()));
      } else {
        branches.add(new Branch(prefix, ours.childHashes(prefix)));
      }
    }
    List<GossipMessage> messages = new ArrayList<>();
    split(branches, branch -> Branch.WEIGHT, maxBytes)
        .forEach(part -> messages.add(new GossipMessage.Branches(self, tree, part)));
    split(buckets, Bucket::weight, maxBytes)
        .forEach(part -> messages.add(new GossipMessage.Buckets(self, tree, part)));
    return messages;
  }

  /**
   * Splits a list into parts of at most {@code maxBytes}. An element that is larger gets a part of
   * its own. Elements beyond {@link #MAX_PARTS} parts are dropped.
   */
  static <T> List<List<T>> split(List<T> whole, ToIntFunction<? super T> weight, int maxBytes) {
    List<List<T>> parts = new ArrayList<>();
    List<T> part = new ArrayList<>();
    int partBytes = 0;
    for (T next : whole) {
      int nextBytes = weight.applyAsInt(next);
      if (!part.isEmpty() && partBytes + nextBytes > maxBytes) {
        parts.add(part);
        part = new ArrayList<>();
        partBytes = 0;
      }
      part.add(next);
      partBytes += nextBytes;
    }
    if (!part.isEmpty()) {
      parts.add(part);
    }
    return parts.size() > MAX_PARTS ? parts.subList(0, MAX_PARTS) : parts;
  }
}
