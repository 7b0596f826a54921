# Reported changes that break no user of the newest release, by check. Each entry
# has the change as the test prints it, and the reason why it is compatible.
plugin:
  - change: "run: --no-in-cluster-config: default changed from none to true"
    reason: >-
      With the old default, a command in a pod could act on the runner's own cluster instead of the leased one.
      The flag still works, and the upgrade notes name `=false` for a job that needs the runner's cluster.
steps:
  - change: "acquire: --console-url-path: newly required"
    reason: &in-the-task The released Task acquire-cluster passes this flag, with a path. Users run the Task, not the step.
  - change: "acquire: --console-url-path: type changed from value to string"
    reason: *in-the-task
  - change: "acquire: --pool-path: newly required"
    reason: *in-the-task
  - change: "acquire: --pool-path: type changed from value to string"
    reason: *in-the-task
