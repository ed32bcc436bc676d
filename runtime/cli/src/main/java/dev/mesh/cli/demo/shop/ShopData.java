package dev.mesh.cli.demo.shop;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.client.ClientException;
import dev.mesh.client.RemoteMesh;

/** The shop's keys in the shared memory. A step may run twice, so each write is safe to repeat. */
record ShopData(RemoteMesh mesh) {
  private static final String NAMESPACE = "shop";

  /** Returns the next number of a counter. A repeated call only leaves out a number. */
  long count(String counter) {
    String path = path("counters/" + counter) + "?add=1";
    return mesh.client().writeForJson("PUT", path, new byte[0]).required("value").asLong();
  }

  /** Returns the price of an article in cents. */
  int price(String article) {
    return Integer.parseInt(
        new String(mesh.client().read(path("prices/" + article)).body(), UTF_8));
  }

  void setPrice(String article, int cents) {
    mesh.put(NAMESPACE, "prices/" + article, Integer.toString(cents).getBytes(UTF_8));
  }

  void reserve(String order, int quantity, String article) {
    String path = path("reserved/" + order) + "?ttl=" + Shop.LIFETIME;
    mesh.client().put(path, (quantity + " x " + article).getBytes(UTF_8));
  }

  void deleteReservation(String order) {
    try {
      mesh.client().delete(path("reserved/" + order));
    } catch (ClientException e) {
      if (e.reason() != ClientException.Reason.NOT_FOUND) {
        throw e;
      }
    }
  }

  private static String path(String key) {
    return "/v1/memory/" + NAMESPACE + "/" + key;
  }
}
