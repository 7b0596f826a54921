name: Bug report
description: Something does not work as the manual says.
body:
  - type: textarea
    id: problem
    attributes:
      label: What did you do, what happened, and what did you expect?
    validations:
      required: true
  - type: textarea
    id: report
    attributes:
      label: The report of the pool
      description: >-
        Run `kubectl guestcluster diagnostics pool/NAME -n NAMESPACE`, and attach the directory as a zip file.
        It hides credentials, but not names and addresses, so read it first.
        If no pool is involved, paste the output of `kubectl guestcluster version` and `kubectl guestcluster check`.
    validations:
      required: true
