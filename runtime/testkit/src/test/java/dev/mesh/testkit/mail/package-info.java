/**
 * A workflow with a mailbox, for a seeded test. A {@link dev.mesh.testkit.mail.Clerk} follows a
 * drawn {@link dev.mesh.testkit.mail.Shift}, {@link dev.mesh.testkit.mail.Senders} write to that
 * clerk, and the {@link dev.mesh.testkit.mail.Register} is the oracle. A letter is a signal whose
 * value is a unique number.
 */
package dev.mesh.testkit.mail;
