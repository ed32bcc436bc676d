package dev.mesh.multijvm.judge.stages;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.multijvm.judge.interpreter.Kinds;
import dev.mesh.multijvm.judge.interpreter.Outside;
import dev.mesh.multijvm.judge.programs.Dialect;
import dev.mesh.multijvm.judge.programs.Event;
import dev.mesh.multijvm.judge.world.Play;
import dev.mesh.multijvm.judge.world.Stage;
import dev.mesh.workflow.Workflows;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** A worker in each dialect, which serves many plays at once. Thread-safe. */
final class Workers implements Outside, AutoCloseable {
  final Map<String, Play> plays = new ConcurrentHashMap<>();

  private final String urls;
  private final Workflows java;
  private final Map<String, List<String>> deployed = new ConcurrentHashMap<>();
  private final Map<Dialect, Guest> guests = new EnumMap<>(Dialect.class);
  private final List<Guest> started = new ArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();

  Workers(String urls) {
    this.urls = urls;
    EnumSet.complementOf(EnumSet.of(Dialect.JAVA)).forEach(this::start);
    java = RemoteWorkflows.at(urls.split(",", -1));
    Kinds.register(java, this);
  }

  private synchronized void start(Dialect dialect) {
    Guest guest = new Guest(dialect, urls);
    started.add(guest);
    guests.put(dialect, guest);
    deployed.forEach((play, code) -> guest.write(List.of("deploy", play, code)));
    guest.write(List.of("work"));
    whileAlive(() -> {
      while (true) {
        JsonNode line = guest.read();
        if (line.has("note")) {
          note(line);
        } else {
          whileAlive(() -> guest.write(List.of("answer", serve(line), line.get("order"))));
        }
      }
    });
  }

  private void whileAlive(Runnable talk) {
    threads.execute(() -> {
      try {
        talk.run();
      } catch (Stage.Refusal ended) {
        // The tasks of a guest that has ended by itself hang, and their plays say so.
      }
    });
  }

  /** Stops or kills a guest, and starts its successor. */
  synchronized void replace(Dialect dialect, Event event) {
    plays.values().forEach(it -> it.log.happen(event));
    if (event == Event.KILL) {
      guests.get(dialect).close();
    } else {
      guests.get(dialect).stop();
    }
    start(dialect);
  }

  synchronized void deploy(String play, List<String> code) {
    deployed.keySet().retainAll(plays.keySet());
    deployed.put(play, code);
    guests.values().forEach(it -> it.write(List.of("deploy", play, code)));
  }

  private Optional<Play> playOf(JsonNode line) {
    return Optional.ofNullable(plays.get(line.path("play").asText()));
  }

  private String serve(JsonNode request) {
    return playOf(request).map(it -> it.serve(request)).orElse("refused");
  }

  @Override
  public void note(JsonNode note) {
    playOf(note).ifPresent(it -> it.log.note(note));
  }

  @Override
  public String order(JsonNode request, boolean isDeaf) throws InterruptedException {
    CompletableFuture<String> answer = CompletableFuture.supplyAsync(() -> serve(request), threads);
    try {
      return isDeaf ? answer.join() : answer.get();
    } catch (ExecutionException e) {
      throw new AssertionError(e);
    }
  }

  @Override
  public List<String> codeOf(String play) {
    return deployed.getOrDefault(play, List.of());
  }

  @Override
  public synchronized void close() {
    started.forEach(Guest::close);
    java.close();
    threads.shutdownNow();
  }
}
