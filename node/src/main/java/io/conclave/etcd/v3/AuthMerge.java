package io.conclave.etcd.v3;

import io.conclave.auth.AuthState;
import io.conclave.auth.Role;
import io.conclave.auth.Role.Names;
import io.conclave.auth.User;
import io.conclave.auth.V3Marks;
import io.conclave.base.Bytes;
import io.conclave.etcd.v3.ImportOptions.Store;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Merges the users and roles of etcd's v2 store with those of its v3 store. In etcd each set
 * protects only the keys of its own store, but here one set protects all keys. So every way in
 * which a client gains or loses access is reported.
 */
public final class AuthMerge {
  /** Maximum number of names in one warning. */
  private static final int NAMES_MAX = 20;

  private final Optional<Store> winner;
  private final List<String> conflicts = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();

  /**
   * The result of a merge.
   *
   * @param auth the merged users and roles, which must not be used if there are conflicts
   * @param conflicts what differs in the two stores; empty if a winner was given
   * @param warnings a sentence for each conflict that the winner decided, and for each change of
   *     who may access keys
   */
  public record Merged(AuthState auth, List<String> conflicts, List<String> warnings) {}

  private AuthMerge(Optional<Store> winner) {
    this.winner = winner;
  }

  /**
   * Merges two sets of users and roles. Authentication is on if it is on in either store.
   *
   * @param winner the store whose user or role is kept if the two differ
   */
  public static Merged merge(AuthState v2, AuthState v3, Optional<Store> winner) {
    var merge = new AuthMerge(winner);
    AuthState auth = v2.hasBegun() || v3.hasBegun() ? merge.merge(v2, v3) : AuthState.NONE;
    return new Merged(auth, List.copyOf(merge.conflicts), List.copyOf(merge.warnings));
  }

  private AuthState merge(AuthState givenV2, AuthState storedV3) {
    AuthState givenV3 =
        usesGuest(givenV2) ? V3Auth.withoutPrivateGuest(storedV3, warnings::add) : storedV3;
    AuthState v2 = withGuestDecided(Store.V2, givenV2, givenV3);
    AuthState v3 = withGuestDecided(Store.V3, givenV3, givenV2);
    var users = union("user", v2.usersByName(), v3.usersByName(), AuthMerge::isSame);
    var roles = union("role", v2.rolesByName(), v3.rolesByName(), AuthMerge::isSame);
    var marked = new TreeSet<>(v3.marks().roles());
    marked.removeIf(name -> !roles.get(name).equals(v3.rolesByName().get(name)));
    AuthState merged =
        AuthState.of(v2.isEnabled() || v3.isEnabled(), 0, users.values(), roles.values())
            .withMarks(new V3Marks(v3.marks().isUsed(), v3.marks().isGuestPrivate(), marked));
    warnAboutAccess(Store.V2, v2, v3, merged);
    warnAboutAccess(Store.V3, v3, v2, merged);
    return merged;
  }

  /**
   * Decides about the role {@code guest} of {@code store}, which would let anonymous clients past
   * the other store's authentication. If the other store wins, the role remains under another name
   * for the users that have it.
   */
  private AuthState withGuestDecided(Store store, AuthState own, AuthState other) {
    if (!other.isEnabled() || !admitsGuests(own) || other.anonymousRole().isPresent()) {
      return own;
    }
    String conflict =
        "the %s role guest admits clients without credentials, and the other store admits none"
            .formatted(text(store));
    if (winner.isEmpty()) {
      conflicts.add(conflict);
      return own;
    }
    if (winner.get() == store) {
      warnings.add(conflict + ": these clients can now reach all keys that the role covers");
      return own;
    }
    Bytes name = V3Auth.unusedRoleName("guest-" + text(store), own, other);
    warnings.add(
        "%s: the role is renamed to %s, and all clients need credentials"
            .formatted(conflict, name.utf8()));
    return V3Auth.withRoleRenamed(own, Role.GUEST, name);
  }

  /** Whether a store has or grants {@code guest}, or the name that an export gives that role. */
  private static boolean usesGuest(AuthState v2) {
    return Stream.of(Role.GUEST.utf8(), V3Auth.RENAMED_GUEST)
        .anyMatch(name -> !V3Auth.unusedRoleName(name, v2).utf8().equals(name));
  }

  private static boolean admitsGuests(AuthState auth) {
    return auth.anonymousRole().filter(guest -> guest.patterns() > 0).isPresent();
  }

  private <T> Map<Bytes, T> union(
      String kind, Map<Bytes, T> v2, Map<Bytes, T> v3, BiPredicate<T, T> same) {
    Map<Bytes, T> union = new TreeMap<>(v3);
    v2.forEach((name, ofV2) -> {
      T ofV3 = union.putIfAbsent(name, ofV2);
      if (ofV3 == null || same.test(ofV2, ofV3)) {
        return;
      }
      String conflict = "the %s %s differs in the two stores".formatted(kind, name.utf8());
      if (winner.isEmpty()) {
        conflicts.add(conflict);
      } else {
        warnings.add("%s: the %s %s is kept".formatted(conflict, text(winner.get()), kind));
        union.put(name, winner.get() == Store.V2 ? ofV2 : ofV3);
      }
    });
    return union;
  }

  /** Equal passwords with different salts count as different, because they can't be compared. */
  private static boolean isSame(User one, User other) {
    return V3Auth.record(one, Bytes.EMPTY).equals(V3Auth.record(other, Bytes.EMPTY));
  }

  /** Patterns are compared as text, because the v2 store can't hold a binary range. */
  private static boolean isSame(Role one, Role other) {
    return texts(one.permissions().read()).equals(texts(other.permissions().read()))
        && texts(one.permissions().write()).equals(texts(other.permissions().write()));
  }

  private static Set<String> texts(Names patterns) {
    return patterns.list().stream().map(Bytes::utf8).collect(Collectors.toSet());
  }

  /** Reports what changes for the clients and users of {@code store}. */
  private void warnAboutAccess(Store store, AuthState own, AuthState other, AuthState merged) {
    String ownName = text(store);
    String otherName = text(store == Store.V2 ? Store.V3 : Store.V2);
    if (other.isEnabled() && !own.isEnabled()) {
      boolean hasGuests = admitsGuests(merged) && (store == Store.V2 || !merged.hasDefaultGuest());
      warnings.add(
          "authentication was on only for %s and now applies to both APIs: %s clients need"
                  .formatted(otherName, ownName)
              + " credentials"
              + (hasGuests ? " for what the role guest does not allow" : ""));
    }
    List<Bytes> gaining = new ArrayList<>();
    List<Bytes> completed = new ArrayList<>();
    for (User user : own.users()) {
      List<Bytes> roles = merged.user(user.name()).orElseThrow().roles().list();
      if (other.isEnabled() && hasMoreRights(merged, other, user.name())) {
        gaining.add(user.name());
      }
      if (user.roles().list().stream()
          .filter(role -> roles.contains(role) && own.role(role).isEmpty())
          .anyMatch(role -> other.role(role).isPresent())) {
        completed.add(user.name());
      }
    }
    warn(
        "the permissions of these %s users now also apply to the keys of the %s store"
            .formatted(ownName, otherName),
        gaining);
    warn(
        "these %s users have a role that only the %s store defines, and now get its permissions"
            .formatted(ownName, otherName),
        completed);
  }

  /**
   * Whether a user has permissions in {@code merged} that it may not have had in {@code before}.
   */
  private static boolean hasMoreRights(AuthState merged, AuthState before, Bytes name) {
    User now = merged.user(name).orElseThrow();
    Optional<User> old = before.user(name).filter(user -> isSame(user, now));
    return now.roles().list().stream()
        .flatMap(role -> merged.role(role).stream())
        .filter(role -> role.patterns() > 0)
        .anyMatch(role ->
            old.isEmpty() || before.role(role.name()).filter(it -> isSame(it, role)).isEmpty());
  }

  private void warn(String sentence, List<Bytes> names) {
    if (!names.isEmpty()) {
      String listed =
          names.stream().limit(NAMES_MAX).map(Bytes::utf8).collect(Collectors.joining(", "));
      int more = names.size() - NAMES_MAX;
      warnings.add(sentence + ": " + listed + (more > 0 ? " and " + more + " more" : ""));
    }
  }

  private static String text(Store store) {
    return store.name().toLowerCase(Locale.ROOT);
  }
}
