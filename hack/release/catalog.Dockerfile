# The build context is a directory with only catalog.yaml. No step runs a program, so any machine can build for any platform.
FROM quay.io/operator-framework/opm:v1.73.0
COPY catalog.yaml /configs/guestcluster/catalog.yaml
LABEL operators.operatorframework.io.index.configs.v1=/configs
ENTRYPOINT ["/bin/opm"]
CMD ["serve", "/configs"]
