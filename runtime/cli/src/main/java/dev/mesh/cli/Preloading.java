package dev.mesh.cli;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import dev.mesh.http.body.Json;

/**
 * Initializes slow libraries on a second thread, so that they are ready when a starting peer needs
 * them. Only Java libraries belong here: Scala objects that refer to each other can deadlock if two
 * threads initialize them.
 */
final class Preloading {
  private Preloading() {}

  static void start() {
    Thread thread = new Thread(Preloading::load, "mesh-preload");
    thread.setDaemon(true);
    thread.start();
  }

  private static void load() {
    try {
      ConfigFactory.defaultReference();
      Json.bytes(JsonNodeFactory.instance.objectNode());
    } catch (ConfigException e) {
      // the peer hits the same error later, and reports it
    }
  }
}
