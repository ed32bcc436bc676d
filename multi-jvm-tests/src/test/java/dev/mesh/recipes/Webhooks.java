package dev.mesh.recipes;

import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;

/** The recipe "Ordered webhooks". */
class Webhooks {
  record Event(String id, URI receiver, String json) {}

  static final Kind<Event, Void> DELIVER =
      Kind.job("deliver", Event.class, Void.class)
          .timeout(Duration.ofSeconds(30))
          .retries(30)
          .backoff(Duration.ofSeconds(1), Duration.ofHours(1));

  static void register(Workflows workflows, HttpClient http) {
    workflows.handleJob(
        DELIVER,
        (event, job) -> {
          HttpRequest post =
              HttpRequest.newBuilder(event.receiver())
                  .header("Content-Type", "application/json")
                  .header("Idempotency-Key", event.id())
                  .POST(BodyPublishers.ofString(event.json()))
                  .build();
          int status = http.send(post, BodyHandlers.discarding()).statusCode();
          if (status / 100 != 2) {
            throw new IOException("the receiver answered " + status);
          }
          return null;
        });
  }

  static void send(Workflows workflows, String customer, Event event) {
    workflows.start(DELIVER.task(event).id(event.id()).key(customer));
  }
}
