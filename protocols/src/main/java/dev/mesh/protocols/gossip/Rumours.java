package dev.mesh.protocols.gossip;

import dev.mesh.protocols.PeerId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Predicate;

/**
 * The items that a peer currently spreads as rumours, and to how many partners it still has to
 * offer each (SWIM, Das et al. 2002, §4.1). A neighbour is a partner again and again, but is sent
 * each rumour only once; if that message is lost, its other neighbours make up for it.
 *
 * <p>Rumours that were offered least often go first. There are at most {@value #MAX} rumours;
 * beyond that, the one that was offered most often is dropped and left to anti-entropy.
 */
final class Rumours {
  static final int MAX = 1024;

  private static final Comparator<Rumour> LEAST_OFFERED_FIRST =
      Comparator.<Rumour>comparingInt(it -> -it.remainingOffers).thenComparing(it -> it.topic);

  /** The name of an item. Its newest version is looked up when the rumour is sent. */
  record Topic(GossipTree tree, String name) implements Comparable<Topic> {
    @Override
    public int compareTo(Topic other) {
      int trees = tree.compareTo(other.tree);
      return trees != 0 ? trees : name.compareTo(other.name);
    }
  }

  private static final class Rumour {
    final Topic topic;
    final Set<PeerId> toldNeighbours = new HashSet<>();
    int remainingOffers;

    Rumour(Topic topic, int offers) {
      this.topic = topic;
      this.remainingOffers = offers;
    }
  }

  private final Map<Topic, Rumour> all = new HashMap<>();

  /** Starts a rumour, or starts it again. It is offered to {@code offers} partners. */
  void start(Topic topic, int offers) {
    if (offers > 0) {
      if (all.size() == MAX && !all.containsKey(topic)) {
        all.remove(Collections.max(all.values(), LEAST_OFFERED_FIRST).topic);
      }
      all.put(topic, new Rumour(topic, offers));
    }
  }

  /**
   * Returns the items for each partner of a round, and counts them as offered. A partner that gets
   * nothing is left out.
   *
   * @param newest finds the newest version of an item
   * @param maxBytes the size limit of a message; the first item is returned even if it exceeds the
   *     limit
   */
  Map<PeerId, List<GossipItem>> next(
      BiFunction<GossipTree, String, Optional<? extends GossipItem>> newest,
      int maxBytes,
      List<PeerId> partners,
      Predicate<PeerId> isNeighbour) {
    Map<PeerId, List<GossipItem>> items = new LinkedHashMap<>();
    int bytes = 0;
    for (Rumour rumour : all.values().stream().sorted(LEAST_OFFERED_FIRST).toList()) {
      Optional<? extends GossipItem> item = newest.apply(rumour.topic.tree(), rumour.topic.name());
      int itemBytes = item.map(GossipItem::weight).orElse(0);
      if (bytes > 0 && bytes + itemBytes > maxBytes) {
        break;
      }
      bytes += itemBytes;
      for (PeerId to : partners) {
        if (item.isPresent() && (!isNeighbour.test(to) || rumour.toldNeighbours.add(to))) {
          items.computeIfAbsent(to, any -> new ArrayList<>()).add(item.get());
        }
      }
      rumour.remainingOffers -= partners.size();
      if (rumour.remainingOffers <= 0) {
        all.remove(rumour.topic);
      }
    }
    return items;
  }
}
