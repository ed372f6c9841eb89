// Holds an ephemeral znode and prints "ready". After a line on standard input it sends two requests that the server
// refuses (writes, or watches if the line says so), and prints their codes and what became of its session.

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <zookeeper/zookeeper.h>

enum { large = 300000 };
static atomic_int disconnects;

static void on_event(zhandle_t* handle, int type, int state, const char* path, void* context) {
  (void)handle, (void)path, (void)context;
  disconnects += type == ZOO_SESSION_EVENT && state != ZOO_CONNECTED_STATE;
}

static int watch(zhandle_t* handle, int number) {
  static char path[large + 16];
  memset(path, 'w', large);
  path[0] = '/';
  snprintf(path + large, 16, "%d", number);
  struct Stat stat;
  return zoo_exists(handle, path, 1, &stat);
}

int main(int count, char** arguments) {
  zoo_set_debug_level(ZOO_LOG_LEVEL_ERROR);
  zhandle_t* handle = count == 2 ? zookeeper_init(arguments[1], on_event, 40000, NULL, NULL, 0) : NULL;
  if (handle == NULL || zoo_create(handle, "/c", "", 0, &ZOO_OPEN_ACL_UNSAFE, ZOO_EPHEMERAL, NULL, 0) != ZOK) {
    return 1;
  }
  puts("ready");
  fflush(stdout);
  char line[16];
  if (fgets(line, sizeof(line), stdin) == NULL) {
    return 1;
  }
  int first = ZNONODE;
  int second = ZOK;
  if (strcmp(line, "watches\n") == 0) {
    for (int number = 0; number < 400 && first == ZNONODE; ++number) {
      first = watch(handle, number);
    }
    second = watch(handle, 400);
  } else {
    static const char data[large];
    first = zoo_create(handle, "/refused", data, large, &ZOO_OPEN_ACL_UNSAFE, 0, NULL, 0);
    zoo_op_t operation;
    zoo_op_result_t result;
    zoo_create_op_init(&operation, "/refused", data, large, &ZOO_OPEN_ACL_UNSAFE, 0, NULL, 0);
    second = zoo_multi(handle, 1, &operation, &result);
  }
  struct Stat stat;
  const int is_owner =
      zoo_exists(handle, "/c", 0, &stat) == ZOK && stat.ephemeralOwner == zoo_client_id(handle)->client_id;
  printf("%d %d owner=%d disconnects=%d\n", first, second, is_owner, disconnects);
  return 0;
}
