package dev.mesh.cli.demo.shop;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.client.RemoteMemory;
import dev.mesh.client.RemoteMesh;

/** The shop's keys in the shared memory. A step may run twice, so each write is safe to repeat. */
record ShopData(RemoteMesh mesh) {
  private static final String NAMESPACE = "shop";

  /** Returns the next number of a counter. A repeated call only leaves out a number. */
  long count(String counter) {
    return memory().add("counters/" + counter, 1).value();
  }

  /** Returns the price of an article in cents. */
  int price(String article) {
    return memory().get("prices/" + article).orElseThrow().as(Integer.class);
  }

  void setPrice(String article, int cents) {
    memory().put("prices/" + article, Integer.toString(cents).getBytes(UTF_8));
  }

  void reserve(String order, int quantity, String article) {
    memory()
        .putOwn("reserved/" + order, (quantity + " x " + article).getBytes(UTF_8), Shop.LIFETIME);
  }

  void deleteReservation(String order) {
    memory().delete("reserved/" + order);
  }

  private RemoteMemory memory() {
    return mesh.memory(NAMESPACE);
  }
}
