package dev.mesh.langchain4j.release05.calls;

import java.util.Set;

/**
 * The hashes of the prompts and values around a call, as its first response stores them.
 *
 * @param values the application's texts, numbers and the like
 * @param flags its booleans and enums, which many calls have in common
 * @param rest counters and the insides of libraries, which prove nothing
 */
public record SettingHashes(Set<String> values, Set<String> flags, String rest) {}
