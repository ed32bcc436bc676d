package dev.mesh.protocols.gossip;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;

/**
 * The items that a peer currently spreads as rumours, and how often it still has to send each
 * (SWIM, Das et al. 2002, §4.1). Rumours that were sent least often go first. There are at most
 * {@value #MAX} rumours; beyond that, the one that was sent most often is dropped and left to
 * anti-entropy.
 */
final class Rumours {
  static final int MAX = 1024;

  private static final Comparator<Map.Entry<Topic, Integer>> LEAST_SENT_FIRST =
      Map.Entry.<Topic, Integer>comparingByValue()
          .reversed()
          .thenComparing(Map.Entry.comparingByKey());

  /** The name of an item. Its newest version is looked up when the rumour is sent. */
  record Topic(GossipTree tree, String name) implements Comparable<Topic> {
    @Override
    public int compareTo(Topic other) {
      int trees = tree.compareTo(other.tree);
      return trees != 0 ? trees : name.compareTo(other.name);
    }
  }

  private final Map<Topic, Integer> remainingSends = new HashMap<>();

  /** Starts a rumour, or starts it again. It is sent {@code times} times. */
  void start(Topic topic, int times) {
    if (times > 0) {
      if (remainingSends.size() == MAX && !remainingSends.containsKey(topic)) {
        remainingSends.entrySet().stream()
            .max(LEAST_SENT_FIRST)
            .map(Map.Entry::getKey)
            .ifPresent(remainingSends::remove);
      }
      remainingSends.put(topic, times);
    }
  }

  /**
   * Returns the items for the next message, which goes to {@code receivers} peers, and counts them
   * as sent.
   *
   * @param newest finds the newest version of an item
   * @param maxBytes the size limit of the message; the first item is returned even if it exceeds
   *     the limit
   */
  List<GossipItem> next(
      BiFunction<GossipTree, String, Optional<? extends GossipItem>> newest,
      int maxBytes,
      int receivers) {
    List<GossipItem> items = new ArrayList<>();
    int bytes = 0;
    for (Topic topic : leastSentFirst()) {
      Optional<? extends GossipItem> item = newest.apply(topic.tree(), topic.name());
      int itemBytes = item.map(GossipItem::weight).orElse(0);
      if (!items.isEmpty() && bytes + itemBytes > maxBytes) {
        break;
      }
      item.ifPresent(items::add);
      bytes += itemBytes;
      remainingSends.computeIfPresent(
          topic, (same, left) -> left > receivers ? left - receivers : null);
    }
    return items;
  }

  private List<Topic> leastSentFirst() {
    List<Map.Entry<Topic, Integer>> sorted = new ArrayList<>(remainingSends.entrySet());
    sorted.sort(LEAST_SENT_FIRST);
    return sorted.stream().map(Map.Entry::getKey).toList();
  }
}
