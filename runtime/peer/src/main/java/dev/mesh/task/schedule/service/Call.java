package dev.mesh.task.schedule.service;

import dev.mesh.persistence.serialization.WireMessage;
import dev.mesh.task.schedule.rules.Definition;
import dev.mesh.task.schedule.rules.Run;
import org.apache.pekko.actor.typed.ActorRef;

/** A request to a {@link ScheduleShard}. It does no harm if a call arrives twice. */
sealed interface Call extends ScheduleShard.Command, WireMessage {
  ActorRef<Reply> replyTo();

  default boolean isRead() {
    return this instanceof Read || this instanceof ReadPage || this instanceof ReadLate;
  }

  record Put(String name, Definition definition, ActorRef<Reply> replyTo) implements Call {}

  record PutPaused(String name, Definition definition, ActorRef<Reply> replyTo) implements Call {}

  record Remove(String name, ActorRef<Reply> replyTo) implements Call {}

  record Pause(String name, boolean paused, ActorRef<Reply> replyTo) implements Call {}

  record RunNow(String name, Run run, ActorRef<Reply> replyTo) implements Call {}

  record Read(String name, ActorRef<Reply> replyTo) implements Call {}

  record ReadPage(String after, int limit, ActorRef<Reply> replyTo) implements Call {}

  record ReadLate(int limit, ActorRef<Reply> replyTo) implements Call {}
}
