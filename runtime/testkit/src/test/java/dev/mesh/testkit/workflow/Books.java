package dev.mesh.testkit.workflow;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The world outside the mesh: bookings move money or stock from the shop to an order, and undoing
 * one moves it back. It knows nothing of histories.
 */
final class Books {
  /** A booking that counts, and the task that has made it. */
  record Booking(String order, String item, long amount, String task) {}

  /**
   * Whether a repeated booking counts once, as in the saga recipe. Otherwise each has a receipt.
   */
  final boolean isIdempotent;

  /** The items whose bookings fail for now, and the items that cannot be undone for now. */
  final Set<String> outages = new HashSet<>();

  final List<String> journal = new ArrayList<>();
  private final Map<String, Booking> standing = new LinkedHashMap<>();
  private int receipts;

  Books(boolean isIdempotent) {
    this.isIdempotent = isIdempotent;
  }

  static String keyOf(String order, String item) {
    return order + "/" + item;
  }

  /** Returns the receipt. */
  String book(Booking booking) {
    check("book " + booking.item());
    String receipt = isIdempotent ? keyOf(booking.order(), booking.item()) : "r" + ++receipts;
    standing.putIfAbsent(receipt, booking);
    journal.add("books " + receipt + ": " + booking);
    return receipt;
  }

  /** Undoes a booking for an order, unless it is unknown. */
  void undo(String order, String receipt) {
    Booking booking = standing.get(receipt);
    if (booking != null) {
      check("undo " + booking.item());
      standing.remove(receipt);
      journal.add(
          (booking.order().equals(order) ? "undoes " : "STEALS ") + receipt + " for " + order);
    }
  }

  private void check(String what) {
    if (outages.contains(what)) {
      throw new IllegalStateException("cannot " + what);
    }
  }

  /** Takes bookings back as an operator does, whom no outage stops. */
  void undoByHand(Predicate<Booking> which) {
    standing.values().stream().filter(which).forEach(it -> journal.add("by hand: " + it));
    standing.values().removeIf(which);
  }

  /** Returns how much of each item an order has. */
  Map<String, Long> balanceOf(String order) {
    Map<String, Long> balance = new LinkedHashMap<>();
    standing.values().stream()
        .filter(it -> it.order().equals(order))
        .forEach(it -> balance.merge(it.item(), it.amount(), Long::sum));
    return balance;
  }

  boolean hasTheft() {
    return journal.stream().anyMatch(it -> it.startsWith("STEALS"));
  }
}
