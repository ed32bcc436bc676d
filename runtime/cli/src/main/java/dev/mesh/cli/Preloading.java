package dev.mesh.cli;

import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import dev.mesh.http.body.Json;
import dev.mesh.wire.JsonFields;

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
      JsonFields.compact(Json.readTree(new byte[] {'0'}));
    } catch (ConfigException e) {
      // the peer hits the same error later, and reports it
    }
  }
}
