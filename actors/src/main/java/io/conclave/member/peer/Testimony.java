package io.conclave.member.peer;

import io.conclave.member.recovery.DirectoryRules.Objection;
import io.conclave.member.recovery.NewestWrite;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A refusal together with the data that its sender holds. The data is appended to the text of the
 * refusal, which earlier releases only log.
 *
 * @param newest empty if it is not known
 */
record Testimony(IdentityRefusal why, String text, Optional<NewestWrite> newest) {
  private static final Pattern DATA = Pattern.compile(" \\[data (\\d{1,18})/(\\d{1,18})]$");

  /** Leaves out a position that is not compared, so that the text is logged only once. */
  static String encode(IdentityRefusal why, String text, NewestWrite own) {
    NewestWrite told =
        own.exists() && why.objection() != Objection.OLDER_STATE ? NewestWrite.SOME : own;
    return text + " [data " + told.wallMillis() + "/" + told.index() + "]";
  }

  static Testimony of(PeerMessage.Refused refusal) {
    Matcher data = DATA.matcher(refusal.text());
    if (!data.find()) {
      return new Testimony(refusal.why(), refusal.text(), Optional.empty());
    }
    var newest = new NewestWrite(Long.parseLong(data.group(1)), Long.parseLong(data.group(2)));
    return new Testimony(
        refusal.why(), refusal.text().substring(0, data.start()), Optional.of(newest));
  }
}
