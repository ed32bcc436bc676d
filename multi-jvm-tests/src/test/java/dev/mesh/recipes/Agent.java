package dev.mesh.recipes;

import dev.mesh.task.PermanentFailure;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Workflows;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** The recipe "Agent". */
class Agent {
  record Message(String role, String text, Optional<String> toolCall) {}

  interface Model {
    Message reply(List<Message> chat, Consumer<String> onText);
  }

  interface Tools {
    String run(String key, String call);
  }

  static final Kind<String, String> ASK =
      Kind.workflow("ask", String.class, String.class).keepAlive(100);

  static void register(Workflows workflows, Model model, Tools tools) {
    workflows.handle(
        ASK,
        (question, steps) -> {
          List<Message> chat = new ArrayList<>();
          chat.add(new Message("user", question, Optional.empty()));
          for (int turn = 1; turn <= 20; turn++) {
            Message reply =
                steps
                    .withId(turn)
                    .step("think", Message.class, () -> model.reply(chat, steps.emitter()));
            if (reply.toolCall().isEmpty()) {
              return reply.text();
            }
            String output =
                steps
                    .withId(turn)
                    .step(
                        "tool",
                        String.class,
                        () -> tools.run(steps.idempotencyKey(), reply.toolCall().get()));
            chat.add(reply);
            chat.add(new Message("tool", output, Optional.empty()));
          }
          throw new PermanentFailure("no answer after 20 turns");
        });
  }
}
