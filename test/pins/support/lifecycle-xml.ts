/** A lifecycle configuration with every kind of action and filter. It needs a remote named `far`. */
export const lifecycleXml = `<LifecycleConfiguration>
  <Rule><ID>plain</ID><Status>Enabled</Status><Filter><Prefix>logs/</Prefix></Filter>
    <Expiration><Days>90</Days></Expiration>
    <Transition><Days>30</Days><StorageClass>FAR</StorageClass></Transition>
    <NoncurrentVersionExpiration><NoncurrentDays>7</NoncurrentDays></NoncurrentVersionExpiration>
    <AbortIncompleteMultipartUpload><DaysAfterInitiation>2</DaysAfterInitiation></AbortIncompleteMultipartUpload>
  </Rule>
  <Rule><ID>selected</ID><Status>Enabled</Status>
    <Filter><And><Prefix>tmp/</Prefix><Tag><Key>k</Key><Value>v</Value></Tag>
      <ObjectSizeGreaterThan>1</ObjectSizeGreaterThan><ObjectSizeLessThan>9</ObjectSizeLessThan></And></Filter>
    <Expiration><Date>2030-01-01T00:00:00Z</Date></Expiration>
    <NoncurrentVersionExpiration>
      <NoncurrentDays>3</NoncurrentDays><NewerNoncurrentVersions>2</NewerNoncurrentVersions>
    </NoncurrentVersionExpiration>
  </Rule>
  <Rule><ID>lone</ID><Status>Enabled</Status><Filter></Filter>
    <Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>
  </Rule>
  <Rule><Status>Disabled</Status><Prefix>old/</Prefix><Expiration><Days>1</Days></Expiration></Rule>
</LifecycleConfiguration>`;
