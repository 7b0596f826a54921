# Reported changes that break no user of the newest release, by check. Each entry
# has the change as the test prints it, and the reason why it is compatible.
plugin:
  - change: "acquire: --annotations: default changed from [] to none"
    reason: &one-annotation >-
      The documented form, one key=value for each flag, works as before, and now keeps its commas and quotes.
      The upgrade notes have a step for a script that passes several annotations in one flag.
  - change: "acquire: --annotations: type changed from stringToString to key=value"
    reason: *one-annotation
  - change: "run: --annotations: default changed from [] to none"
    reason: *one-annotation
  - change: "run: --annotations: type changed from stringToString to key=value"
    reason: *one-annotation
controller:
  - change: "controller: --threads-per-controller: type changed from int to value"
    reason: >-
      The flag takes the same decimal numbers as before, from 1 to 1024, which is the documented range of its setting.
      The upgrade notes have a step for other values.
